package dev.flotilla.backup.write;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests that no single wrong clock causes a recent backup to be deleted, or an old one to be kept
 * forever.
 */
final class WrongClocksTest {
  private static final Duration KEEP = Duration.ofDays(14);
  private static final Duration MONTH = Duration.ofDays(30);
  private static final Duration DECADE = Duration.ofDays(3650);

  private final ArchiveRig rig = new ArchiveRig();

  private String backUp() throws IOException {
    String id = rig.create().manifest().getId();
    rig.cluster.pass(Duration.ofMinutes(5));
    return id;
  }

  private void assertAllStayForThePeriodAndThenGo() throws IOException {
    backUp();
    assertThat(rig.prune(KEEP).backups()).isEmpty();
    rig.cluster.pass(KEEP);
    String newest = backUp();
    rig.prune(KEEP);
    assertThat(rig.generation().backupIds()).containsExactly(newest);
  }

  @Test
  void retentionIsCorrectWhenClusterTimeIsAhead() throws IOException {
    backUp();
    backUp();
    rig.clock.jumpCluster(MONTH);
    backUp();
    assertAllStayForThePeriodAndThenGo();
  }

  @Test
  void retentionIsCorrectAfterTheCommandsClockWasAhead() throws IOException {
    backUp();
    rig.clock.jump(DECADE);
    backUp();
    assertThat(rig.prune(KEEP).backups()).isEmpty();
    rig.clock.jump(DECADE.negated());
    assertAllStayForThePeriodAndThenGo();
  }

  @Test
  void retentionIsCorrectAfterTheCommandsClockWasBehind() throws IOException {
    rig.clock.jump(MONTH.negated());
    backUp();
    rig.clock.jump(MONTH);
    assertAllStayForThePeriodAndThenGo();
  }

  @Test
  void retentionIsCorrectAfterClusterTimeWasBehind() throws IOException {
    rig.clock.jumpCluster(MONTH.negated());
    backUp();
    rig.clock.jumpCluster(MONTH);
    assertAllStayForThePeriodAndThenGo();
  }

  @Test
  void retentionIsCorrectForOldBackupsWithoutAWallClockTime() throws IOException {
    backUpWithoutTheClock();
    rig.clock.jumpCluster(DECADE);
    backUpWithoutTheClock();
    assertAllStayForThePeriodAndThenGo();
  }

  private void backUpWithoutTheClock() throws IOException {
    BackupManifest.Builder manifest = rig.create().manifest().toBuilder();
    manifest.getCutBuilder().clearClockMillis();
    store(manifest.build());
  }

  private void store(BackupManifest manifest) throws IOException {
    String name = ObjectNames.backups(rig.generation().name()) + manifest.getId();
    rig.archive.store().put(name, manifest.toByteArray());
  }

  /**
   * Release 0.3 stayed in the same generation when the nodes' data directories were rolled back.
   */
  @Test
  void aFutureDatedBackupIsPrunedAndTheNewestOneIsKept() throws IOException {
    BackupManifest.Builder abandoned = rig.create().manifest().toBuilder();
    long future = abandoned.getCut().getMillis() + DECADE.toMillis();
    abandoned.setId(ObjectNames.backupId(future)).getCutBuilder().setMillis(future);
    store(abandoned.build());
    rig.cluster.pass(Duration.ofMinutes(5));
    String newest = backUp();
    rig.prune(Duration.ofSeconds(1));
    assertThat(rig.generation().backupIds()).containsExactly(newest);
  }

  @Test
  void theServiceOutlivesAJumpOfBothClocks() throws IOException {
    Duration keep = Duration.ofMinutes(3);
    rig.start(Duration.ofSeconds(30), keep, 1 << 30);
    rig.rounds(14);
    var young = rig.generation().backupIds();
    rig.clock.jumpCluster(MONTH);
    rig.clock.jump(MONTH);
    rig.rounds(7);
    rig.start(Duration.ofSeconds(30), keep, 1 << 30);
    rig.rounds(2);
    assertThat(rig.generation().backupIds()).containsAll(young);
    rig.rounds(40);
    assertThat(rig.generation().backupIds()).doesNotContainAnyElementsOf(young);
  }

  @Test
  void theServiceStillMakesRoomInAFullTarget() throws IOException {
    rig.start(Duration.ofSeconds(30), Duration.ofMinutes(3), 1 << 30);
    rig.rounds(20);
    String first = rig.generation().backupIds().getFirst();
    rig.target.capacity = rig.target.bytes() / 2;
    rig.rounds(40);
    assertThat(rig.generation().backupIds()).doesNotContain(first);
  }
}
