package dev.flotilla.launcher.migration;

import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;

/** A real etcd of one member, on loopback. */
final class EtcdProcess implements AutoCloseable {
  final URI url;
  private final List<String> command;
  private final Path log;
  private Process process;

  EtcdProcess(Path folder, String scheme, String... options) throws IOException {
    Assumptions.assumeTrue(StartScript.isOnPath("etcd"), "etcd is not installed (etcd-server)");
    int port = FreePorts.base();
    String peer = "http://127.0.0.1:" + (port + 1);
    url = URI.create(scheme + "://127.0.0.1:" + port);
    log = folder.resolve("etcd.log");
    command =
        new ArrayList<>(
            List.of(
                "etcd",
                "--data-dir=" + folder.resolve("etcd"),
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer,
                "--heartbeat-interval=20",
                "--election-timeout=200",
                "--max-request-bytes=" + (4 << 20)));
    command.addAll(List.of(options));
    start();
  }

  void start() throws IOException {
    process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> Files.readString(log).contains("ready to serve client requests"));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
