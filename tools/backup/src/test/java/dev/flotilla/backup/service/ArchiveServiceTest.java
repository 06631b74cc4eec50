package dev.flotilla.backup.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.backup.fixture.FaultyTarget;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.control.source.SourceException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ArchiveServiceTest {
  private static final Duration DAY = Duration.ofDays(1);

  private final ArchiveRig rig = new ArchiveRig();

  private void assertArchivedToTheEnd(int ranges) throws IOException {
    rig.assertIntact();
    assertThat(rig.generation().ranges()).hasSize(ranges);
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
    assertThat(rig.cluster.reported().getRestorableMillis())
        .isEqualTo(rig.cluster.hashesAtCuts.lastKey());
  }

  @Test
  void aTimeRestoresTheNewestCutBeforeIt() throws IOException {
    rig.start();
    rig.rounds(5);
    assertArchivedToTheEnd(1);
    List<Long> cuts = rig.cuts();
    assertThat(cuts).hasSize(5);
    assertThat(rig.restore(new RestoreGoal.Time(cuts.get(3) - 1)))
        .isEqualTo(rig.cluster.hashesAtCuts.get(cuts.get(2)));
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.Time(cuts.getFirst() - 1)))
        .hasMessageContaining("before the archive");
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.Time(cuts.getLast() + 1)))
        .hasMessageContaining("after the archive");
  }

  @Test
  void theSpoolBridgesAnOutageOfTheTarget() throws IOException {
    rig.start();
    rig.rounds(2);
    long before = rig.cluster.reported().getRestorableMillis();
    rig.target.down = true;
    rig.rounds(10);
    rig.cluster.compactAll();
    assertThat(rig.cluster.reported().getRestorableMillis()).isEqualTo(before);
    assertThat(rig.cluster.reported().getSpooledBytes()).isEqualTo(rig.spool.bytes()).isPositive();
    assertThat(rig.log)
        .filteredOn(line -> line.startsWith("uploading the log has failed"))
        .hasSize(1);
    rig.target.down = false;
    rig.start();
    rig.rounds(2);
    assertArchivedToTheEnd(1);
    assertThat(rig.cuts()).hasSize(14);
    assertThat(rig.generation().backups()).hasSize(1);
  }

  @Test
  void aFailingTaskIsReportedToTheClusterUntilItRecovers() throws IOException {
    rig.start();
    rig.rounds(2);
    rig.target.down = true;
    rig.rounds(10);
    assertThat(rig.cluster.reported().getFailingTasksList())
        .anyMatch(task -> task.getName().equals("uploading the log"));

    rig.target.down = false;
    rig.rounds(3);
    assertThat(rig.cluster.reported().getFailingTasksList()).isEmpty();
  }

  @Test
  void aFullSpoolAndLogCompactionCauseAGapAndANewBackup() throws IOException {
    rig.start(DAY, DAY, 1000);
    rig.rounds(2);
    rig.target.down = true;
    rig.rounds(9);
    long lost = rig.cluster.wallMillis();
    assertThat(rig.spool.bytes()).isBetween(1000L, 1500L);
    rig.cluster.compactAll();
    rig.target.down = false;
    rig.rounds(4);
    assertArchivedToTheEnd(2);
    assertThat(rig.cluster.reported().getGaps()).isOne();
    assertThat(rig.generation().backups().getLast().getGapReason()).contains("compacted");
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.Time(lost)))
        .hasMessageContaining("is in a gap");
  }

  @Test
  void aGroupWithoutALeaderStopsTheCutsButNotTheOthersLogs() throws IOException {
    rig.start();
    rig.rounds(2);
    rig.cluster.down.add(2);
    rig.rounds(14);
    long withoutCut = rig.cluster.wallMillis();
    assertThat(rig.cuts()).hasSize(2);
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
    rig.cluster.down.clear();
    rig.rounds(24);
    assertArchivedToTheEnd(2);
    assertThat(rig.generation().backups()).hasSize(1);
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.Time(withoutCut)))
        .hasMessageContaining("is in a gap");
  }

  @Test
  void theNodesKeepTheLogOfABackupWhileCollectingGoesOn() throws IOException {
    ServiceTask collecting = rig.start(Duration.ofSeconds(9), DAY, 1 << 30).tasks().getFirst();
    AtomicInteger checkpoints = new AtomicInteger();
    rig.cluster.afterCheckpoint =
        () -> {
          checkpoints.incrementAndGet();
          rig.cluster.write();
          try {
            collecting.step();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          rig.cluster.compactReported();
        };
    rig.rounds(4);
    assertThat(rig.generation().backups()).hasSize(2);
    assertThat(checkpoints).hasValue(6);
    assertArchivedToTheEnd(1);
  }

  @Test
  void aLongRunKeepsFewObjectsAndCoversTheRetentionPeriod() throws IOException {
    Duration keep = Duration.ofMinutes(5);
    rig.start(Duration.ofMinutes(4), keep, 1 << 30);
    rig.rounds(200);
    assertThat(rig.target.names()).filteredOn(name -> name.contains("/log/")).hasSizeLessThan(35);
    assertThat(rig.generation().backups()).hasSizeBetween(2, 3);
    assertThat(rig.generation().ranges().getFirst().fromMillis())
        .isLessThan(rig.cluster.wallMillis() - keep.toMillis());
    assertArchivedToTheEnd(1);
  }

  @Test
  void aReaderFindsTheSegmentsThatWereMergedSinceItsListing() throws IOException {
    rig.start();
    rig.rounds(5);
    RestorePoint point = rig.archive.choose(new RestoreGoal.NewestCut(), (String) null);
    rig.rounds(22);
    assertThat(rig.target.names()).doesNotContain(point.segments().getLast().name().objectName());
    try (ReplayedGroups groups =
        ReplayedGroups.of(
            rig.archive, point, Workspace.inMemory(ArchiveRig.disk()), ArchiveRig.SILENT)) {
      assertThat(groups.all().getFirst().machine().stateHash())
          .isEqualTo(rig.cluster.hashesAtCuts.get(point.cut().getMillis()).get(1));
    }
  }

  @Test
  void aSpoolThatAnotherMachineHasOvertakenIsNotUploaded() throws IOException {
    rig.start();
    rig.rounds(2);
    FaultyTarget first = rig.spool;
    ServiceTask collecting = rig.start().tasks().getFirst();
    for (int round = 0; round < 5; round++) {
      rig.cluster.write();
      collecting.step();
    }
    rig.spool = new FaultyTarget(new MemoryTarget());
    rig.start();
    rig.rounds(2);
    rig.spool = first;
    rig.start();
    rig.rounds(2);
    assertArchivedToTheEnd(1);
    assertThat(rig.cuts()).hasSize(6);
  }

  @Test
  void aDamagedOrLostSpoolEndsTheChain() throws IOException {
    for (boolean lost : List.of(false, true)) {
      ArchiveRig rig = new ArchiveRig();
      rig.start();
      rig.rounds(2);
      rig.target.down = true;
      rig.rounds(3);
      rig.target.down = false;
      if (lost) {
        rig.spool = new FaultyTarget(new MemoryTarget());
        rig.start();
      } else {
        rig.spool.flipBit(rig.spool.names().get(1));
      }
      rig.rounds(4);
      rig.assertIntact();
      assertThat(rig.generation().ranges()).hasSize(2);
      assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
    }
  }

  @Test
  void aSegmentThatIsLostInTheTargetBringsANewBackup() throws IOException {
    rig.start();
    rig.rounds(5);
    rig.target.objects.delete(
        rig.target.names().stream().filter(name -> name.contains("/log/")).toList().get(2));
    rig.rounds(10);
    assertThat(rig.generation().backups()).hasSize(2);
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
  }

  @Test
  void aRolledBackClusterStartsANewRestorableRange() throws IOException {
    rig.start();
    rig.rounds(5);
    ArchiveRig older = new ArchiveRig(new FakeSource("test", 1), rig.target.objects);
    older.cluster.pass(DAY);
    IntStream.range(0, 30).forEach(_ -> older.cluster.write());
    older.start();
    older.rounds(2);
    assertThat(older.generation().ranges()).hasSize(2);
    assertThat(older.restore(new RestoreGoal.End())).isEqualTo(older.cluster.hashes());
  }

  @Test
  void stoppingArchivesTheLastWritesAndALostLeaseEndsTheService() throws IOException {
    ArchiveService service = rig.start();
    rig.rounds(1);
    IntStream.range(0, 20).forEach(_ -> rig.cluster.write(1, 500_000));
    service.finish();
    assertArchivedToTheEnd(1);
    assertThat(rig.target.objects.list("")).allMatch(object -> object.size() < 10 << 20);
    rig.cluster.expireLeases();
    rig.target.killAfter(0);
    assertThatThrownBy(() -> rig.rounds(1)).isInstanceOf(SourceException.class);
  }

  @Test
  void stoppingBeforeTheFirstCompleteBackupFails() throws IOException {
    ArchiveService service = rig.start();
    rig.cluster.write();

    assertThatThrownBy(service::finish).hasMessageContaining("no complete backup");
  }

  @Test
  void stoppingArchivesEntriesThatDidNotFitInTheSpool() throws IOException {
    ArchiveService service = rig.start(Duration.ofDays(1), Duration.ofDays(14), 100_000);
    rig.rounds(1);
    rig.cluster.write(1, 200_000);
    var _ = service.tasks().getFirst().step();
    rig.cluster.write();
    rig.cluster.pass(ArchiveRig.CUT_EVERY);
    service.finish();
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
  }
}
