package dev.flotilla.raft.request;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class InflightLimitTest {
  private final InflightLimit limit = new InflightLimit(10, 1_000);

  /** Adds requests until one is refused; returns how many were taken. */
  private static int fill(InflightLimit.Share share, int size) {
    int taken = 0;
    while (share.tryAdd(size, /* waits= */ false)) {
      taken++;
    }
    return taken;
  }

  @Test
  void smallRequestsAreTakenUpToTheirNumber() {
    InflightLimit.Share group = limit.newShare();

    assertThat(fill(group, 1)).isEqualTo(10);
    assertThat(group.requests()).isEqualTo(10);
    group.remove(1);
    assertThat(fill(group, 1)).isEqualTo(1);
  }

  @Test
  void largeRequestsAreTakenUpToTheirBytes() {
    InflightLimit.Share group = limit.newShare();

    assertThat(fill(group, 300)).isEqualTo(3);
    group.remove(300);
    assertThat(fill(group, 300)).isEqualTo(1);
  }

  @Test
  void fullGroupsLeaveRoomForTheNextOne() {
    assertThat(fill(limit.newShare(), 1)).isEqualTo(10);
    assertThat(fill(limit.newShare(), 1)).isEqualTo(5);
    assertThat(fill(limit.newShare(), 1)).isEqualTo(2);
  }

  @Test
  void manyGroupsShareTheNodesLimitAndEachTakesARequest() {
    int total = 0;
    for (int group = 0; group < 100; group++) {
      int taken = fill(limit.newShare(), 1);
      assertThat(taken).isPositive();
      total += taken;
    }

    assertThat(total).isLessThanOrEqualTo(2 * 10 + 100);
  }
}
