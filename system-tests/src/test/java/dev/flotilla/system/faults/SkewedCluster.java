package dev.flotilla.system.faults;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;

/**
 * Three node processes. The clock of n1 is an hour behind and that of n3 an hour ahead. A majority
 * would correct that, so each of the two has a keyspace to itself: etcd and jobs. Slots move only
 * between groups whose clocks agree, so g1 and g2 are on all nodes. The log is small.
 */
final class SkewedCluster implements AutoCloseable {
  static final long WAL_BYTES = 2 << 20;

  final Path file;
  final ClusterConfig config;
  private final Path directory;
  private final List<ServerProcess> processes = new ArrayList<>();
  private final SuiteAdmin admin;

  SkewedCluster(Path directory) throws IOException {
    this.directory = Files.createDirectories(directory);
    this.file = directory.resolve("flotilla.yaml");
    ClusterNetwork ports = new LoopbackNetwork("no fault of the network is needed");
    StringBuilder nodes = new StringBuilder();
    for (int id = 1; id <= 3; id++) {
      nodes.append(
          "  - {name: n%d, grpc: \"127.0.0.1:%s\", http: \"127.0.0.1:%s\"}\n"
              .formatted(id, ports.grpcPort(id), ports.httpPort(id)));
      List<String> arguments = List.of("node", "--config", file.toString(), "--name", "n" + id);
      processes.add(
          new ServerProcess("n" + id, List.of(), arguments, directory.resolve("n" + id + ".out")));
    }
    Files.writeString(
        file,
        """
        cluster: chain
        bootstrap: true
        %s
        data-dir: %s
        groups:
          - {name: g1, nodes: [n1, n2, n3]}
          - {name: g2, nodes: [n1, n2, n3]}
          - {name: etcd, id: 1001, kind: mvcc, nodes: [n1]}
          - {name: jobs, id: 1003, kind: mvcc, nodes: [n3]}
        nodes:
        %sbalancer: {http: "127.0.0.1:%s"}
        limits: {segment-bytes: 256KiB, compact-bytes: 256KiB, keep-bytes: 64KiB, wal-bytes: %s}
        """
            .formatted(
                SuiteSecurity.ON ? "tls: tls" : "",
                directory,
                nodes,
                ports.balancerPort(),
                (WAL_BYTES >> 20) + "MiB"));
    config = ClusterYaml.read(file, Overrides.none());
    SuiteSecurity.useCertificates(file);
    admin = new SuiteAdmin();
  }

  void start(int id) {
    processes
        .get(id - 1)
        .start(
            id == 2
                ? Map.of()
                : Map.of(
                    "LD_PRELOAD",
                    HostTools.fakeTime().orElseThrow().toString(),
                    "FAKETIME",
                    id == 1 ? "-3600" : "+3600",
                    "FAKETIME_DONT_FAKE_MONOTONIC",
                    "1",
                    // With this correction, the timed waits of a JVM return at once.
                    "FAKETIME_FORCE_MONOTONIC_FIX",
                    "0"));
  }

  void kill(int id) {
    processes.get(id - 1).kill();
  }

  /** A {@code backup run} that ends with the calling thread at the latest. */
  ServerProcess agent(Path target) {
    ServerProcess agent =
        new ServerProcess(
            "agent",
            List.of("setpriv", "--pdeathsig", "KILL"),
            List.of(
                "backup",
                "run",
                target.toString(),
                "--cluster=" + file,
                "--cut-every=1s",
                "--spool=" + directory.resolve("spool"),
                "--spool-limit=1MiB"),
            directory.resolve("agent.out"));
    processes.add(agent);
    return agent;
  }

  List<String> addresses() {
    return List.copyOf(config.grpcAddresses().values());
  }

  ClusterView view() {
    return admin.view(addresses(), false);
  }

  void makeLeaderOfMeta(int id, Duration timeout) {
    Awaitility.await("n" + id + " leads meta")
        .atMost(timeout)
        .until(() -> {
          int leader = SuiteAdmin.leader(view(), "meta").map(it -> it.node().id()).orElse(0);
          if (leader != 0 && leader != id) {
            admin.transferLeadership(config.node(leader).grpcAddress(), config.meta().id(), id);
          }
          return leader == id;
        });
  }

  /** As a node serves it; NaN when it does not answer. */
  double metric(int id, String name) {
    String page = admin.page(config.node(id).http().advertise().toString(), "/metrics").orElse("");
    Matcher sample = Pattern.compile("(?m)^flotilla_" + name + "\\{.*} (\\S+)$").matcher(page);
    return sample.find()
        ? Double.parseDouble(sample.group(1).replace("Inf", "Infinity"))
        : Double.NaN;
  }

  /** The end of what each process has printed. */
  String printed() {
    return processes.stream()
        .map(process -> {
          Path log = config.logDirectory().resolve(process.name() + ".log");
          String text = (Files.exists(log) ? HostTools.read(log) : "") + process.printed();
          return "== " + process.name() + "\n" + text.substring(Math.max(0, text.length() - 3_000));
        })
        .collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    processes.stream().filter(ServerProcess::isAlive).forEach(ServerProcess::kill);
    admin.close();
  }
}
