package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.RaftOptions;
import org.junit.jupiter.api.Test;

final class QuiescencePolicyTest {
  private static RaftOptions options(int timesSlower, boolean leaseReads) {
    RaftOptions usual = RaftOptions.DEFAULT;
    return new RaftOptions(
        usual.heartbeatNanos() * timesSlower,
        usual.electionTimeoutMinNanos() * timesSlower,
        usual.electionTimeoutMaxNanos() * timesSlower,
        usual.leaderLostElectionNanos(),
        usual.maxAppendBytes(),
        usual.maxInflightBytes(),
        usual.maxInflightAppends(),
        usual.maxUncommittedBytes(),
        usual.maxCachedBytes(),
        usual.transferTimeoutNanos(),
        leaseReads,
        usual.leaseMarginNanos(),
        false);
  }

  @Test
  void withTheDefaultsEvenOneGroupPauses() {
    assertThat(QuiescencePolicy.apply(RaftOptions.DEFAULT, 1).quiesce()).isTrue();
  }

  @Test
  void withLeasesOrLongTimeoutsOnlyManyGroupsPause() {
    for (RaftOptions options : new RaftOptions[] {options(1, true), options(4, false)}) {
      assertThat(QuiescencePolicy.apply(options, 7).quiesce()).isFalse();
      assertThat(QuiescencePolicy.apply(options, 8).quiesce()).isTrue();
    }
  }
}
