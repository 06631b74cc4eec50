package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.system.cluster.ClusterNetwork;
import dev.flotilla.system.cluster.Namespaces;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code flotilla up --single} and an application each have a network namespace, as two containers
 * do. So the cluster has its usual ports, and opens none on this machine's own addresses.
 */
final class SingleClusterIT {
  private static final int CLUSTER = 1;
  private static final int APPLICATION = 2;
  private static final String WARNING = "warning: insecure";

  @AutoClose private final ClusterNetwork network = Namespaces.orLoopback(2);
  private Workplace user;

  @BeforeEach
  void needNamespaces(@TempDir Path folder) {
    assumeTrue(network.whyNotSeparate().isEmpty(), () -> network.whyNotSeparate().orElseThrow());
    user =
        new Workplace(
            folder,
            Map.of(
                "JAVA_HOME", System.getProperty("java.home"),
                "FLOTILLA_PREPARED", "1",
                "FLOTILLA_START_CACHE", "off"));
  }

  @Test
  void anApplicationUsesItInPlaceOfRedisOnlyWhileItIsExposed() throws Exception {
    Workplace.Result refused = user.attempt(flotilla("up", "--single", "--expose"));
    assertThat(refused.exitCode()).as("%s", refused).isEqualTo(ExitCode.BAD_CONFIGURATION);
    assertThat(refused.err()).contains("would serve everybody", "--insecure");

    try (Workplace.Running up = user.start(flotilla("up", "--single", "--expose", "--insecure"))) {
      awaitReady(up);
      assertThat(up.printed()).contains("1 node in", WARNING);
      assertThat(user.run(shop()).out()).isEqualTo("ordered\nsold out\nshipped to ann\n");
      assertThat(user.run(readOverHttp()).out()).isEqualTo("1");
      stop(up);
    }

    try (Workplace.Running up = user.start(flotilla("up", "--single"))) {
      awaitReady(up);
      assertThat(up.printed()).doesNotContain(WARNING);
      assertThat(user.attempt(shop()).err()).contains("ConnectionRefusedError");
      assertThat(user.attempt(readOverHttp()).exitCode()).as("curl cannot connect").isEqualTo(7);
      assertThat(user.run(flotilla("get", "redis/0/shipped:lamp")).out()).isEqualTo("1\n");
      stop(up);
    }
  }

  @Test
  void withSecureItLetsInNobodyWithoutAToken() throws Exception {
    try (Workplace.Running up = user.start(flotilla("up", "--single", "--expose", "--secure"))) {
      awaitReady(up);
      assertThat(up.printed()).doesNotContain(WARNING);
      String url = "https://" + network.address(CLUSTER) + ":8080/v1/kv/a";
      List<String> curl =
          List.of("curl", "--silent", "--include", "--insecure", "--noproxy", "*", url);
      assertThat(user.run(inside(APPLICATION, curl)).out()).containsPattern("^HTTP/\\S+ 401");
      assertThat(user.attempt(shop()).err()).contains("this port speaks TLS");
      stop(up);
    }
  }

  /**
   * Returns the command of an example that is written for Redis and is given only the cluster's
   * address.
   */
  private Object[] shop() {
    return inside(
        APPLICATION,
        List.of(
            "/usr/bin/python3",
            CHECKOUT.resolve("examples/jobs/jobs.py"),
            "redis://" + network.address(CLUSTER)));
  }

  private Object[] readOverHttp() {
    String url = "http://" + network.address(CLUSTER) + ":8080/v1/kv/redis/0/shipped:lamp";
    return inside(APPLICATION, List.of("curl", "--silent", "--noproxy", "*", url));
  }

  private Object[] flotilla(String... arguments) {
    return inside(
        CLUSTER,
        Stream.concat(Stream.of(CHECKOUT.resolve("flotilla")), Stream.of(arguments)).toList());
  }

  private Object[] inside(int namespace, List<?> command) {
    return Stream.concat(network.inside(namespace).stream(), command.stream()).toArray();
  }

  private static void awaitReady(Workplace.Running up) throws Exception {
    Awaitility.await()
        .atMost(Workplace.TIMEOUT)
        .until(() -> up.printed().contains("Ready in") || !up.process().isAlive());
    assertThat(up.printed()).contains("Ready in");
  }

  private static void stop(Workplace.Running up) throws Exception {
    up.process().destroy();
    assertThat(up.await().exitCode()).as(up.printed()).isZero();
  }
}
