package dev.flotilla.control.move;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves whose every call takes two round trips of 150 ms. */
@Tag("slow")
class DistantMovesTest {
  private static final String VALUE = "x".repeat(8 << 10);

  private final MoveScene scene = new MoveScene(1);

  @BeforeEach
  void placeNodes() {
    scene.distanceMillis = 150;
    scene.setWeight(3, 1);
  }

  /** Puts 16 MiB into slots that move, and returns the seconds until all have moved. */
  private long moveAll() {
    for (String tag : scene.movingTags(128)) {
      IntStream.range(0, 16).forEach(i -> scene.put(tag + i, VALUE));
    }
    long start = scene.cluster.millis();
    scene.drive();
    scene.settle();
    assertThat(scene.failed).isEmpty();
    return (scene.cluster.millis() - start) / 1_000;
  }

  @Test
  void withoutLoadNoneIsAbortedAndPagesAreLarge() {
    assertThat(moveAll()).isLessThan(25);
  }

  @Test
  void underLoadTheWayIsNotChargedAsWork() {
    scene.saturate();

    assertThat(moveAll()).isLessThan(55);
  }

  @Test
  void slotsThatAreWrittenMeanwhileStillMove() {
    List<String> tags = scene.movingTags(64);
    scene.every(20, () -> scene.put(tags.get(scene.random.nextInt(tags.size())), VALUE));
    scene.drive();
    scene.settle();

    assertThat(scene.failed).isEmpty();
  }
}
