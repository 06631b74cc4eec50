package dev.flotilla.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BalancerHeartbeatsTest {
  @Test
  void aHostIsSilentOnlyWhileItHasANodeThatDoesNotAnswer() {
    HealthScene scene = new HealthScene(1, 3, 1);
    BalancerHeartbeats links = scene.balancers.getFirst();
    List<String> addresses = List.of("host1:8080", "host2:8080", "host22:8080");

    scene.losePacketsOf(1, 2);
    scene.cluster.pass(Duration.ofSeconds(2));
    assertThat(addresses).filteredOn(links::isHostUnresponsive).containsExactly("host2:8080");

    scene.losePacketsOf(0, 2);
    scene.cluster.pass(Duration.ofSeconds(5));
    assertThat(addresses).noneMatch(links::isHostUnresponsive);
  }
}
