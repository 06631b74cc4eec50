package dev.flotilla.backup.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * From feature level 5 on, the archived log continues without a gap when groups are added or
 * removed.
 */
final class AddedGroupTest {
  private static final Duration DAY = Duration.ofDays(1);

  private final ArchiveRig rig = new ArchiveRig();
  private final FakeSource cluster = rig.cluster;

  private void assertNoGap(Integer... groupsOfBackups) throws IOException {
    assertThat(rig.generation().ranges()).hasSize(1);
    assertThat(rig.generation().backups())
        .map(BackupManifest::getGroupsCount)
        .containsExactly(groupsOfBackups);
    rig.assertIntact();
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(cluster.hashes());
    assertThat(cluster.reported().getRestorableMillis()).isEqualTo(cluster.hashesAtCuts.lastKey());
    assertThat(cluster.reported().getGaps()).isZero();
  }

  private void startAndAddGroup() throws IOException {
    rig.start();
    rig.rounds(2);
    cluster.addGroup(4);
  }

  private void addGroupDuringTheNextBackup() {
    cluster.afterCheckpoint =
        () -> {
          cluster.afterCheckpoint = cluster::write;
          cluster.addGroup(4);
        };
  }

  @Test
  void everyCutIsRestorableWithoutANewBackup() throws IOException {
    startAndAddGroup();
    cluster.refusesCheckpoints = true;
    rig.rounds(3);
    assertNoGap(3);
    assertThat(rig.cuts()).hasSize(5);
  }

  @Test
  void groupsComeAndGoWhileSegmentsAreMerged() throws IOException {
    startAndAddGroup();
    rig.rounds(2);
    cluster.removeGroup(2);
    cluster.addGroup(5);
    rig.rounds(2);
    cluster.removeGroup(4);
    rig.rounds(22);
    assertNoGap(3);
    assertThat(rig.cuts()).hasSize(28);
  }

  @Test
  void aGroupIsAddedDuringTheFirstBackup() throws IOException {
    rig.start();
    addGroupDuringTheNextBackup();
    rig.rounds(1);
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(cluster.hashes());
    rig.rounds(2);
    assertNoGap(4);
  }

  @Test
  void restoreToTheEndIncludesAGroupThatIsOnlyInTheBackup() throws IOException {
    List<ServiceTask> tasks = rig.start().tasks();
    addGroupDuringTheNextBackup();
    rig.rounds(1);
    cluster.down.add(4);
    cluster.write();
    var _ = tasks.get(0).step();
    var _ = tasks.get(1).step();
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(cluster.hashes()).containsKey(4);
  }

  @Test
  void restoreToTheEndOmitsAGroupRemovedBeforeTheBackup() throws IOException {
    List<ServiceTask> tasks = rig.start(Duration.ofSeconds(14), DAY, 1 << 30).tasks();
    rig.rounds(1);
    cluster.addGroup(4);
    rig.rounds(2);
    cluster.pass(ArchiveRig.CUT_EVERY);
    var _ = tasks.get(0).step();
    cluster.removeGroup(4);
    var _ = tasks.get(2).step();
    cluster.down.add(3);
    cluster.write();
    var _ = tasks.get(0).step();
    var _ = tasks.get(1).step();
    assertThat(rig.generation().backups()).hasSize(2);
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(cluster.hashes());
  }

  @Test
  void theServiceRestartsBeforeAndAfterItMeetsTheGroup() throws IOException {
    startAndAddGroup();
    for (int restart = 0; restart < 2; restart++) {
      cluster.write();
      cluster.compactReported();
      rig.start();
      rig.rounds(2);
    }
    assertNoGap(3);
  }

  @Test
  void theNewGroupLosesItsLeaderBeforeItsLogIsRead() throws IOException {
    startAndAddGroup();
    cluster.refusesLogs = true;
    rig.rounds(1);
    cluster.refusesLogs = false;
    cluster.down.add(4);
    rig.rounds(2);
    cluster.down.clear();
    rig.rounds(2);
    assertNoGap(3);
  }

  @Test
  void theSpoolTakesTheNewGroupsLogWhileTheTargetIsDown() throws IOException {
    startAndAddGroup();
    rig.target.down = true;
    rig.rounds(3);
    assertThat(cluster.reported().getArchivedMap().get(4)).isPositive();
    rig.target.down = false;
    rig.start();
    rig.rounds(2);
    assertNoGap(3);
  }

  @Test
  void aBackupFromBeforeTheGroupStandsInForADamagedOne() throws IOException {
    rig.start(Duration.ofSeconds(19), DAY, 1 << 30);
    rig.rounds(2);
    cluster.addGroup(4);
    rig.rounds(4);
    assertNoGap(3, 4);
    rig.target.flipBit(rig.ownObject(rig.generation().backups().getLast()));
    assertThat(rig.restoreAroundDamage(new RestoreGoal.NewestCut())).isEqualTo(cluster.hashes());
    assertThat(rig.restoreAroundDamage(new RestoreGoal.End())).isEqualTo(cluster.hashes());
  }

  @Test
  void compactionOfANewGroupsFirstEntriesCausesAGapAndANewBackup() throws IOException {
    startAndAddGroup();
    cluster.compactAll();
    rig.rounds(3);
    rig.assertIntact();
    assertThat(rig.generation().ranges()).hasSize(2);
    assertThat(rig.generation().backups().getLast().getGapReason()).contains("of group 4");
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(cluster.hashes());
  }
}
