package dev.flotilla.backup.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PrunerTest {
  private static final Duration DAY = Duration.ofDays(1);

  private final ArchiveRig rig = new ArchiveRig();

  private String backUpAndWaitADay() throws IOException {
    String id = rig.create().manifest().getId();
    rig.cluster.pass(DAY);
    return id;
  }

  @Test
  void oldBackupsGoAndTheObjectsThatTheyShareStay() throws IOException {
    List<String> ids = List.of(backUpAndWaitADay(), backUpAndWaitADay(), backUpAndWaitADay());
    assertThat(rig.prune(Duration.ofHours(60)).backups()).containsExactly(ids.getFirst());
    rig.assertIntact();
    rig.prune(Duration.ofSeconds(1));
    assertThat(rig.generation().backupIds()).containsExactly(ids.getLast());
    rig.assertIntact();
  }

  @Test
  void theNewestBackupDoesNotCountWhileItLacksAnObject() throws IOException {
    String complete = backUpAndWaitADay();
    BackupManifest newest = rig.create().manifest();
    rig.target.objects.delete(
        ObjectNames.objects(rig.generation().name()) + newest.getGroups(0).getLog(0).getName());
    rig.cluster.pass(DAY);
    rig.prune(Duration.ofSeconds(1));
    assertThat(rig.generation().backupIds()).containsExactly(complete, newest.getId());
  }

  @Test
  void aDamagedManifestKeepsAllObjectsUntilItIsDropped() throws IOException {
    String damaged = backUpAndWaitADay();
    String last = backUpAndWaitADay();
    rig.target.flipBit(ObjectNames.backups(rig.generation().name()) + damaged);
    List<String> before = rig.target.names();
    assertThat(rig.prune(Duration.ofDays(14)).unreadable()).containsExactly(damaged);
    assertThat(rig.target.names()).isEqualTo(before);
    assertThatThrownBy(() -> rig.drop(last)).hasMessageContaining("is the last backup");
    assertThat(rig.drop(damaged).objects()).isNotEmpty();
    rig.assertIntact();
  }

  @Test
  void otherGenerationsAndOtherFilesAreLeftAlone() throws IOException {
    backUpAndWaitADay();
    rig.target.objects.put("notes/README", new byte[1]);
    rig.target.objects.put(ObjectNames.objects(ObjectNames.generation(2)) + "README", new byte[1]);
    List<String> before = rig.target.names();
    ArchiveRig restored = new ArchiveRig(new FakeSource("test", 2), rig.target.objects);
    restored.cluster.pass(Duration.ofDays(100));
    restored.create();
    restored.prune(Duration.ofSeconds(1));
    assertThat(rig.target.names()).containsAll(before);
    assertThat(rig.restore(new RestoreGoal.NewestCut())).isEqualTo(restored.cluster.hashes());
    assertThatThrownBy(() -> rig.drop(ObjectNames.generation(1)))
        .hasMessageContaining("is neither");
  }

  @Test
  void aTargetThatIsFullCanBePruned() throws IOException {
    backUpAndWaitADay();
    String last = backUpAndWaitADay();
    rig.target.capacity = rig.target.bytes();
    rig.prune(Duration.ofSeconds(1));
    assertThat(rig.generation().backupIds()).containsExactly(last);
    rig.assertIntact();
  }

  @Test
  void aDryRunWritesNothing() throws IOException {
    String first = backUpAndWaitADay();
    backUpAndWaitADay();
    rig.target.killAfter(0);
    try (WriterSession session = rig.session()) {
      assertThat(
              new Pruner(session, ArchiveRig.SILENT, true).prune(Duration.ofSeconds(1)).backups())
          .containsExactly(first);
    }
  }

  @Test
  void aDamagedMergedSegmentIsDeletedInsteadOfItsOriginals() throws IOException {
    rig.start();
    rig.rounds(4);
    List<Long> cuts = rig.cuts();
    rig.cluster.expireLeases();
    try (WriterSession session = rig.session()) {
      new SegmentMerger(session).merge(session.read());
    }
    SegmentName merged =
        rig.generation().chains().firstEntry().getValue().segments().getFirst().name();
    assertThat(merged.last()).isEqualTo(4);
    rig.target.flipBit(merged.objectName());
    assertThatThrownBy(() -> rig.prune(DAY)).hasMessageContaining(merged.objectName());
    assertThat(rig.cuts()).isEqualTo(cuts);
    rig.assertIntact();
  }
}
