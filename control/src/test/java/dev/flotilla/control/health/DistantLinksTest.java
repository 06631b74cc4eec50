package dev.flotilla.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.health.v1.LinkReport;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests health detection when the round-trip time of node 3's links permanently grows by 110 ms.
 */
class DistantLinksTest {
  private static HealthScene afterRouteGrew(long millis) {
    HealthScene scene = new HealthScene(1, 3, 1, (_, _) -> 0, (_, _) -> millis);
    scene.delay = (from, to) -> from == 3 || to == 3 ? millis + 110 : millis;
    return scene;
  }

  @Test
  void aLongerRoundTripBetweenSitesDegradesNoNode() {
    HealthScene scene = afterRouteGrew(60);
    for (int second = 0; second < 60; second++) {
      scene.cluster.pass(Duration.ofSeconds(1));
      assertThat(scene.degraded()).isEmpty();
    }

    assertThat(scene.health(3).state()).isEqualTo("healthy");
    assertThat(scene.reporters.get(1).report().getLinksList())
        .extracting(LinkReport::getRoundTripMicros)
        .containsExactly(60_000, 170_000);
  }

  @Test
  void aLongerRoundTripWithinADataCentreDegradesTheNode() {
    HealthScene scene = afterRouteGrew(1);
    scene.cluster.pass(Duration.ofSeconds(90));

    assertThat(scene.degraded()).containsExactly(3);
    assertThat(scene.health(3).isRecovering()).isFalse();
  }
}
