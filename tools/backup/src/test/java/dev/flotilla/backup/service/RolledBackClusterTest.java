package dev.flotilla.backup.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests backups after the nodes' data directories are rolled back to a copy and receive new writes
 * in the same term.
 */
final class RolledBackClusterTest {
  private final ArchiveRig rig = new ArchiveRig();

  private FakeSource copyWhileTheServiceRuns() throws IOException {
    rig.start();
    rig.rounds(2);
    return rig.cluster.copy();
  }

  private void putBack(FakeSource copy, int writes) {
    rig.cluster.putBack(copy);
    IntStream.range(0, writes).forEach(_ -> rig.cluster.write());
  }

  private void assertTheLivingHistoryIsRestored() throws IOException {
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
    assertThat(rig.restore(new RestoreGoal.NewestCut())).isEqualTo(rig.cluster.hashes());
    rig.assertIntact();
  }

  /** With two writes, the next cut has exactly the indexes and terms at which the archive ends. */
  @ParameterizedTest
  @ValueSource(ints = {0, 2, 9})
  void aServiceStartedAfterARollbackDetectsIt(int writes) throws IOException {
    FakeSource copy = copyWhileTheServiceRuns();
    rig.rounds(3);
    Map.Entry<Long, Map<Integer, Long>> abandoned = rig.cluster.hashesAtCuts.lastEntry();
    putBack(copy, writes);

    rig.start();
    rig.rounds(3);

    assertTheLivingHistoryIsRestored();
    assertThat(rig.restore(new RestoreGoal.Time(abandoned.getKey())))
        .isEqualTo(abandoned.getValue());
    assertThat(rig.log).anyMatch(line -> line.contains("put back"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 9})
  void aRunningServiceDetectsARollback(int writes) throws IOException {
    FakeSource copy = copyWhileTheServiceRuns();
    rig.rounds(3);
    putBack(copy, writes);

    rig.rounds(3);

    assertTheLivingHistoryIsRestored();
    assertThat(rig.cluster.reported().getGaps()).isOne();
  }

  @Test
  void oneLostRoundIsNoticedAlsoWhileNoCutCanBeTaken() throws IOException {
    FakeSource copy = copyWhileTheServiceRuns();
    rig.rounds(1);
    putBack(copy, 5);
    rig.cluster.down.add(2);

    rig.start();
    rig.rounds(2);
    rig.cluster.down.clear();
    rig.rounds(2);

    assertTheLivingHistoryIsRestored();
  }

  @Test
  void theSpoolOfTheAbandonedHistoryIsNotContinued() throws IOException {
    FakeSource copy = copyWhileTheServiceRuns();
    rig.target.down = true;
    rig.rounds(3);
    rig.target.down = false;
    putBack(copy, 9);

    rig.start();
    rig.rounds(3);

    assertTheLivingHistoryIsRestored();
    assertThat(rig.spool.names()).isEmpty();
  }

  @Test
  void theCurrentTimelineIsRestoredEvenIfTheAbandonedOneHasLaterLabels() throws IOException {
    rig.create();
    FakeSource copy = rig.cluster.copy();
    for (int times = 0; times < 2; times++) {
      rig.cluster.lead = Duration.ofDays(30);
      rig.create();
      putBack(copy, 1);
      rig.cluster.pass(Duration.ofMinutes(1));

      rig.create();
      rig.prune(Duration.ofSeconds(1));

      assertTheLivingHistoryIsRestored();
    }
  }

  @Test
  void aCopyThatRunsBesideItsOriginalHarmsNoBackupOfIt() throws IOException {
    ArchiveRig clone = new ArchiveRig(copyWhileTheServiceRuns(), rig.target.objects);
    rig.rounds(3);
    List<String> before = rig.target.names();
    List<Long> cuts = rig.cuts();

    clone.cluster.pass(Duration.ofHours(1));
    clone.create();
    clone.prune(Duration.ofSeconds(1));
    rig.rounds(2);

    assertThat(rig.target.names()).containsAll(before);
    assertThat(rig.problems()).isEmpty();
    rig.assertRestores(cuts);
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.End()))
        .hasMessageContaining("--generation");
  }

  @Test
  void onlyOneOfTwoClonesAtTheSamePositionContinuesTheLog() throws IOException {
    ArchiveRig clone = new ArchiveRig(copyWhileTheServiceRuns(), rig.target.objects);
    clone.cluster.pass(Duration.ofSeconds(1));
    clone.start();
    clone.rounds(1);

    assertThatThrownBy(() -> rig.rounds(1)).hasMessageContaining("Another writer");
    clone.rounds(2);
    clone.assertIntact();
  }
}
