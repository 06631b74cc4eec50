package dev.flotilla.system.memory;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.TestInfo;

/** One node, and a balancer that has a given amount of memory and serves every protocol. */
final class SizedCluster extends ProcessCluster {
  static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The default on two cores is one event loop, which would hide the races of a larger server. */
  static final int EVENT_LOOPS = 4;

  enum Port {
    HTTP,
    REDIS,
    ETCD
  }

  private final int mebibytes;

  private SizedCluster(ClusterBuilder builder, int mebibytes) throws IOException {
    super(builder);
    this.mebibytes = mebibytes;
  }

  static SizedCluster start(Path directory, int mebibytes) throws IOException {
    ClusterBuilder builder =
        ClusterBuilder.in(directory)
            .nodes(1)
            .group("g1", "n1")
            .keyspace("etcd", 2, "n1")
            .etcdPort()
            .redisPort()
            .balancer("event-loops: " + EVENT_LOOPS);
    SizedCluster cluster = new SizedCluster(builder, mebibytes);
    cluster.startAndAwait(cluster::awaitHealthy);
    return cluster;
  }

  /** With {@code -Dflotilla.memory.only=REGEX}, skips a test whose name has no match. */
  static void assumeSelected(TestInfo test) {
    Pattern only = Pattern.compile(System.getProperty("flotilla.memory.only", ""));
    assumeTrue(only.matcher(test.getDisplayName()).find(), "not selected");
  }

  @Override
  public void startAll() {
    node(1).start(Map.of("FLOTILLA_MEMORY", "2GiB"));
    startBalancer();
  }

  private void startBalancer() {
    balancer().start(Map.of("FLOTILLA_MEMORY", mebibytes + "MiB"));
  }

  /** Replaces a balancer that has failed, so that one failed test does not fail the next. */
  void restartBalancerIfBroken() throws IOException {
    if (!balancer().isAlive() || !loggedErrors().isEmpty()) {
      balancer().kill();
      for (Path log : balancerLogs()) {
        Files.move(log, Path.of(log + "." + balancer().pid()));
      }
      startBalancer();
      awaitHealthy();
    }
  }

  /** A balancer's heap is three eighths of its memory. */
  int heapMebibytes() {
    return mebibytes * 3 / 8;
  }

  InetSocketAddress address(Port port) {
    var endpoint =
        switch (port) {
          case HTTP -> config().balancer().http();
          case REDIS -> config().balancer().redis();
          case ETCD -> config().balancer().etcd();
        };
    return new InetSocketAddress("127.0.0.1", requireNonNull(endpoint).listen().port());
  }

  /** Each address is a caller with its own share of the limits. Caller 0 is 127.0.0.1. */
  static InetSocketAddress sourceOf(int caller) {
    return new InetSocketAddress("127.0.0." + (1 + caller), 0);
  }

  RespSocket connect(Port port) throws IOException {
    return connect(port, 0, new Socket());
  }

  /** Protocols other than Redis's read their responses from {@link RespSocket#socket()}. */
  RespSocket connect(Port port, int caller, Socket socket) throws IOException {
    socket.bind(sourceOf(caller));
    RespSocket connection = new RespSocket(socket, address(port));
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    return connection;
  }

  FlotillaClient javaClient() {
    return FlotillaClient.builder("http://" + balancerAddress()).throughBalancers().connect();
  }

  /** Returns the balancer's series whose names begin with the prefix. */
  Map<String, Long> metrics(String prefix) {
    Map<String, Long> series = new TreeMap<>();
    Awaitility.await("the balancer's metrics")
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .failFast("the balancer has ended", () -> !balancer().isAlive())
        .until(() -> admin().page(balancerAddress(), "/metrics"), Optional::isPresent)
        .orElseThrow()
        .lines()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.split(" "))
        .forEach(words -> series.put(words[0], (long) Double.parseDouble(words[1])));
    return series;
  }

  /** Counts the balancer's sockets, except those to the node, which it opens on demand. */
  int socketDescriptors() throws IOException {
    Set<String> sockets = new HashSet<>();
    try (Stream<Path> descriptors = Files.list(proc("fd"))) {
      for (Path descriptor : descriptors.toList()) {
        try {
          sockets.add(Files.readSymbolicLink(descriptor).toString());
        } catch (NoSuchFileException e) {
          // The process has closed this descriptor since the listing.
        }
      }
    }
    String nodePort = ":%04X".formatted(network().grpcPort(1));
    Stream.of(proc("net/tcp"), proc("net/tcp6"))
        .filter(Files::exists)
        .flatMap(table -> HostTools.read(table).lines())
        .map(row -> row.strip().split(" +"))
        .filter(columns -> columns[2].endsWith(nodePort))
        .forEach(columns -> sockets.remove("socket:[" + columns[9] + "]"));
    return (int) sockets.stream().filter(target -> target.startsWith("socket:")).count();
  }

  long peakResidentMebibytes() {
    String status = HostTools.read(proc("status"));
    return Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+).*", "$1")) >> 10;
  }

  /** Nothing restarts the balancer during a test, so a live one is the original process. */
  void assertBalancerSurvived() {
    assertThat(loggedErrors()).as("errors in the balancer's output and log").isEmpty();
    assertThat(balancer().isAlive()).as("the balancer is alive").isTrue();
    assertThat(peakResidentMebibytes()).as("peak RSS in MiB").isLessThan(mebibytes);
  }

  private List<String> loggedErrors() {
    return balancerLogs().stream()
        .flatMap(log -> HostTools.read(log).lines())
        .filter(line -> line.matches(".*(OutOf\\w*Memory|LEAK|unexpectedly).*"))
        .toList();
  }

  private List<Path> balancerLogs() {
    return Stream.of("balancer.out", "balancer.log")
        .map(config().logDirectory()::resolve)
        .filter(Files::exists)
        .toList();
  }

  private Path proc(String file) {
    return Path.of("/proc", Long.toString(balancer().pid()), file);
  }
}
