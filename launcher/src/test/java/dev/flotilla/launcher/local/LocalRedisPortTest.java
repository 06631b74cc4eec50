package dev.flotilla.launcher.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LocalRedisPortTest {
  private final int base = FreePorts.base();
  private final int usual = base - 1_701;

  private LocalRedisPort choose(String... sets) {
    Path folder = Path.of("/d");
    String file = ClusterYaml.write(new LocalLayout(base, 1, 1).config("c", folder));
    assertThat(file).as("earlier releases and further balancers read it").doesNotContain("redis");
    Overrides overrides = Overrides.of(List.of(sets), Map.of());
    return LocalRedisPort.choose(ClusterYaml.parse("f", file, folder, overrides), overrides);
  }

  private static List<String> addresses(LocalRedisPort redis) {
    return LocalRedisPort.listenAddresses(redis.config()).values().stream()
        .map(HostPort::toString)
        .toList();
  }

  @Test
  void theDefaultRedisPortIsDerivedFromTheBalancersHttpPort() {
    assertThat(LocalLayout.defaultRedisEndpoint(8_080).orElseThrow().listen())
        .hasToString("127.0.0.1:6379");
    assertThat(addresses(choose())).containsExactly("127.0.0.1:" + usual);
    assertThat(addresses(choose("balancer.http=127.0.0.1:80"))).isEmpty();
  }

  @Test
  void anEmptyAddressDisablesTheRedisPort() {
    LocalRedisPort redis = choose("balancer.redis=");
    assertThat(addresses(redis)).isEmpty();
    assertThat(redis.problem()).isNull();
  }

  @Test
  void aTakenPortIsAnErrorOnlyIfItWasAskedFor() throws IOException {
    try (ServerSocket _ = new ServerSocket(usual, 1, InetAddress.getLoopbackAddress())) {
      LocalRedisPort redis = choose();
      assertThat(addresses(redis)).isEmpty();
      assertThat(redis.problem()).startsWith("none, because port " + usual + " is ");
      assertThatThrownBy(() -> choose("balancer.redis=127.0.0.1:" + usual))
          .isInstanceOf(CommandFailure.class)
          .hasMessageContaining("port " + usual);
    }
  }

  @Test
  void theDefaultRedisPortYieldsToAnotherPortOfTheCluster() {
    assertThat(choose("balancer.etcd=127.0.0.1:" + usual).problem())
        .contains("used for balancer.etcd");
  }

  @Test
  void aNonLoopbackAddressWithoutTlsIsRefused() {
    assertThatThrownBy(
            () -> choose("balancer.redis.listen=0.0.0.0:" + usual, "balancer.redis.advertise=h:1"))
        .hasMessageContaining("in plain text");
  }

  @Test
  void thePortForStaleReadsOpensBesideTheUsualOneOrAlone() {
    String stale = "127.0.0.1:" + FreePorts.base();
    assertThat(addresses(choose("balancer.redis-stale=" + stale)))
        .containsExactly("127.0.0.1:" + usual, stale);
    assertThat(addresses(choose("balancer.redis=", "balancer.redis-stale=" + stale)))
        .containsExactly(stale);
  }

  @Test
  void theStaleReadPortIsRefusedIfTakenSharedOrExposedInPlainText() throws IOException {
    String stale = "balancer.redis-stale=127.0.0.1:" + usual;
    try (ServerSocket _ = new ServerSocket(usual, 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> choose(stale)).hasMessageContaining("(balancer.redis-stale, ");
    }
    assertThat(choose(stale).problem()).contains("used for balancer.redis-stale");
    assertThatThrownBy(() -> choose(stale, "balancer.redis=127.0.0.1:" + usual))
        .hasMessageContaining("is also the address of balancer.redis");
    assertThatThrownBy(() ->
            choose("balancer.redis-stale.listen=0.0.0.0:1", "balancer.redis-stale.advertise=h:1"))
        .hasMessageContaining("in plain text");
  }
}
