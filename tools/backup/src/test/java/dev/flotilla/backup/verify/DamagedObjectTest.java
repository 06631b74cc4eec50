package dev.flotilla.backup.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FaultyTarget;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.format.SegmentName;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.LogSegment;
import dev.flotilla.proto.raft.v1.EntryKind;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Each object of an archive is damaged, cut short or missing in turn. */
final class DamagedObjectTest {
  private enum Harm {
    FLIPPED_BIT,
    CUT_SHORT,
    ANOTHER_OBJECT,
    MISSING;

    void apply(FaultyTarget target, String name) {
      byte[] content = target.objects.get(name).orElseThrow();
      switch (this) {
        case FLIPPED_BIT -> target.flipBit(name);
        case CUT_SHORT -> target.objects.put(name, Arrays.copyOf(content, content.length / 2));
        case ANOTHER_OBJECT -> {
          String other =
              target.names().stream().filter(it -> !it.equals(name)).findFirst().orElseThrow();
          target.objects.put(name, target.objects.get(other).orElseThrow());
        }
        case MISSING -> target.objects.delete(name);
      }
    }

    /**
     * Returns how an error names the object. A missing inventory has no known number, and a missing
     * segment is known only by its number.
     */
    String named(String name) {
      if (this == MISSING && name.contains("/inventories/")) {
        return name.replaceFirst("[0-9]+$", "*");
      }
      return SegmentName.parse(name)
          .filter(_ -> this == MISSING)
          .map(it -> SegmentName.describe(it.generation(), it.chain(), it.first()))
          .orElse(name);
    }
  }

  private static ArchiveRig archive() throws IOException {
    ArchiveRig rig = new ArchiveRig();
    rig.create();
    rig.start(Duration.ofSeconds(14), Duration.ofDays(1), 1 << 30);
    rig.rounds(6);
    rig.cluster.expireLeases();
    rig.prune(Duration.ofDays(1));
    assertThat(rig.generation().backups()).hasSize(3);
    return rig;
  }

  @Test
  void verifyNamesEachDamagedObjectAndNoRestoreReturnsWrongData() throws IOException {
    ArchiveRig before = archive();
    List<Long> cuts = before.cuts();
    Map<Integer, Long> atEnd = before.restore(new RestoreGoal.End());
    assertThat(before.target.names()).hasSizeGreaterThan(20);
    for (String name : before.target.names()) {
      for (Harm harm : Harm.values()) {
        ArchiveRig rig = before.copy();
        harm.apply(rig.target, name);
        assertThat(rig.problems())
            .as("%s: %s", harm, name)
            .singleElement()
            .asString()
            .startsWith(harm.named(name));
        if (harm == Harm.FLIPPED_BIT || harm == Harm.MISSING) {
          // Without its manifest a backup's own cut is gone, and the cut before it is the newest.
          for (long label :
              cuts.stream().filter(it -> !name.endsWith(ObjectNames.backupId(it))).toList()) {
            assertRightOrNamed(
                rig,
                new RestoreGoal.Time(label),
                rig.cluster.hashesAtCuts.get(label),
                harm.named(name));
          }
          assertRightOrNamed(rig, new RestoreGoal.End(), atEnd, harm.named(name));
        }
      }
    }
  }

  private static void assertRightOrNamed(
      ArchiveRig rig, RestoreGoal goal, Map<Integer, Long> hashes, String name) throws IOException {
    try {
      assertThat(rig.restore(goal)).as("%s without %s", goal, name).isEqualTo(hashes);
    } catch (ArchiveException e) {
      assertThat(e).hasMessageContaining(name);
    }
  }

  @Test
  void theNextBackupIsWholeWhateverWasDamaged() throws IOException {
    ArchiveRig before = archive();
    for (String name : before.target.names()) {
      for (Harm harm : List.of(Harm.FLIPPED_BIT, Harm.MISSING)) {
        ArchiveRig rig = before.copy();
        harm.apply(rig.target, name);
        BackupManifest next = rig.create().manifest();
        rig.assertRestores(List.of(next.getCut().getMillis()));
        assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
        if (name.endsWith("/inventory")
            || ManifestObjects.objects(next).stream()
                .anyMatch(object -> name.endsWith(object.getName()))) {
          assertThat(rig.problems()).as("%s is written again", name).isEmpty();
        }
      }
    }
  }

  /** Tests the workaround that docs/operate/restore.md describes. */
  @Test
  void deletingADamagedBackupsManifestLetsRestoreUseTheEarlierBackup() throws IOException {
    ArchiveRig rig = archive();
    rig.start();
    rig.rounds(2);
    long newest = rig.cuts().getLast();
    String generation = rig.generation().name();
    List<BackupManifest> backups = rig.generation().backups();
    ManifestObjects.objects(backups.getLast()).stream()
        .filter(object -> !ManifestObjects.objects(backups.get(1)).contains(object))
        .forEach(object -> rig.target.flipBit(ObjectNames.objects(generation) + object.getName()));
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.Time(newest)))
        .hasMessageContaining("is damaged");
    rig.target.objects.delete(ObjectNames.backups(generation) + backups.getLast().getId());
    rig.assertRestores(List.of(newest));
  }

  @Test
  void aListingThatRacesWithUploadsShowsNoDamage() throws IOException {
    ArchiveRig rig = new ArchiveRig();
    rig.start();
    rig.rounds(2);
    rig.rounds(2);
    List<Long> cuts = rig.cuts();
    AtomicBoolean isStored = new AtomicBoolean();
    rig.target.unlisted = name -> name.contains("/000000000003-") && !isStored.getAndSet(true);

    assertThat(rig.problems()).isEmpty();
    assertThat(isStored).isTrue();
    assertThat(rig.cuts()).isEqualTo(cuts);
  }

  @Test
  void oneRunNamesAllDamage() throws IOException {
    ArchiveRig rig = archive();
    List<String> harmed =
        rig.target.names().stream()
            .filter(name -> name.contains("/objects/") || name.contains("/log/"))
            .toList();
    harmed.forEach(rig.target::flipBit);
    assertThat(rig.problems())
        .map(problem -> problem.split(" ")[0])
        .containsExactlyInAnyOrderElementsOf(harmed);
  }

  @Test
  void onlyAReplayFindsALogThatWasWrongWhenItWasWritten() throws IOException {
    ArchiveRig rig = archive();
    ReplayCheck deep =
        new ReplayCheck(rig.archive, Workspace.inMemory(ArchiveRig.disk()), ArchiveRig.SILENT);
    assertThat(
            ArchiveVerifier.verify(rig.archive, rig.archive.generations(), deep, ArchiveRig.SILENT)
                .problems())
        .isEmpty();
    String last =
        rig.target.names().stream().filter(name -> name.contains("/log/")).toList().getLast();
    LogSegment.Builder segment = rig.archive.store().get(last, LogSegment.parser()).toBuilder();
    segment.getLogsBuilder(0).getEntriesBuilder(0).setKind(EntryKind.ENTRY_KIND_NOOP);
    rig.archive.store().put(last, segment.build().toByteArray());
    assertThat(rig.problems()).isEmpty();
    assertThat(
            ArchiveVerifier.verify(rig.archive, rig.archive.generations(), deep, ArchiveRig.SILENT)
                .problems())
        .singleElement()
        .asString()
        .contains("state hash");

    segment.removeLogs(0);
    rig.archive.store().put(last, segment.build().toByteArray());
    assertThat(rig.problems())
        .singleElement()
        .asString()
        .startsWith(last)
        .contains("the log of group 1 ends");
  }
}
