package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.control.driver.ClusterDriver;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests raising the value size limit with a real driver and real state machines. The test is in
 * this package because it uses {@link MoveScene}.
 */
class LimitRaiserTest {
  private static final int BYTES = ValueLimits.LEGACY_MAX_BYTES + 1;

  private final MoveScene scene = new MoveScene(1);

  private Status writeTo(int group) {
    String key =
        IntStream.range(0, 100)
            .mapToObj(i -> "k" + i)
            .filter(it -> scene.ownerOf(it) == group)
            .findFirst()
            .orElseThrow();
    return scene.put(key, "x".repeat(BYTES));
  }

  @Test
  void theClustersLimitRisesOnlyAfterThatOfEveryGroupAlsoUnderAnotherDriver() {
    ClusterDriver first = scene.drive();
    scene.group(2).down = true;
    assertThat(writeTo(1)).isEqualTo(Status.STATUS_INVALID);

    assertThat(scene.cluster.operations.raiseValueLimit(BYTES, false).join().changed()).isTrue();
    scene.cluster.pass(Duration.ofSeconds(10));
    assertThat(writeTo(1)).isEqualTo(Status.STATUS_OK);
    assertThat(scene.cluster.state.valueLimit()).isEqualTo(ValueLimits.LEGACY_MAX_BYTES);

    first.close();
    scene.group(2).down = false;
    scene.drive();
    scene.runUntil(() -> scene.cluster.state.valueLimit() == BYTES);
    assertThat(scene.cluster.state.pendingValueLimit()).isEmpty();
    scene.group(2).failOver();
    assertThat(writeTo(2)).isEqualTo(Status.STATUS_OK);
  }
}
