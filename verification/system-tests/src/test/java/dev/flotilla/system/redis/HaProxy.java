package dev.flotilla.system.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.testing.Checkout;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * Runs HAProxy in front of a cluster's balancers, with the configuration from {@code
 * deploy/haproxy}.
 */
final class HaProxy implements AutoCloseable {
  private static final String PROGRAM = "/usr/sbin/haproxy";

  private final int port = FreePorts.base();
  private final Process process;

  HaProxy(RedisCluster cluster) throws IOException {
    this(
        cluster.directory(),
        List.of(cluster.port(0), cluster.port(1)),
        cluster.balancerAddresses());
  }

  /**
   * @param probes the HTTP addresses of the two balancers
   */
  HaProxy(Path directory, List<Integer> redisPorts, List<String> probes) throws IOException {
    assumeTrue(Files.exists(Path.of(PROGRAM)), "HAProxy is missing; .ci/full installs it");
    String original = Files.readString(Checkout.ROOT.resolve("deploy/haproxy/haproxy.cfg"));
    String withStalePort =
        original
            .replaceAll("(?m)^#(listen|  bind|  server)", "$1")
            .replaceAll("(?m)^ *(user|group) .*\n", "");
    assertThat(withStalePort).contains("\nlisten redis-stale\n");
    Path both = Files.writeString(directory.resolve("haproxy-stale.cfg"), withStalePort);
    HostTools.run(PROGRAM, "-c", "-dW", "-f", both.toString());
    String recipe =
        original
            .replaceAll("(?m)^ *(#|user |group ).*\n", "")
            .replace("10.0.0.9:6379", "127.0.0.1:" + port);
    for (int i = 0; i < 2; i++) {
      String http = probes.get(i).replace("127.0.0.1:", "");
      recipe =
          recipe.replace(
              "10.0.0." + (i + 1) + ":6379 port 8080",
              "127.0.0.1:" + redisPorts.get(i) + " port " + http);
    }
    assertThat(recipe).doesNotContain("10.0.0.");
    String file = Files.writeString(directory.resolve("haproxy.cfg"), recipe).toString();
    HostTools.run(PROGRAM, "-c", "-dW", "-f", file); // a warning is an error
    process =
        new ProcessBuilder("setpriv", "--pdeathsig", "KILL", PROGRAM, "-db", "-f", file)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("haproxy.out").toFile())
            .start();
    Awaitility.await("HAProxy listens")
        .atMost(RedisCluster.PATIENCE)
        .ignoreException(ConnectException.class)
        .untilAsserted(() -> new Socket("127.0.0.1", port).close());
  }

  int port() {
    return port;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
