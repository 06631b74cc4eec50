package dev.flotilla.backup.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.backup.fixture.FaultyTarget;
import dev.flotilla.backup.fixture.Harm;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A backup is deleted only after a remaining one has been verified as intact. */
final class LastWholeBackupTest {
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration DAY = Duration.ofDays(1);

  private final ArchiveRig rig = new ArchiveRig();

  private BackupManifest backUp() throws IOException {
    BackupManifest backup = rig.create().manifest();
    rig.cluster.pass(HOUR);
    return backup;
  }

  private void assertRestores(BackupManifest backup) throws IOException {
    assertThat(rig.restore(new RestoreGoal.Backup(backup.getId())))
        .isEqualTo(rig.cluster.hashesAtCuts.get(backup.getCut().getMillis()));
  }

  private List<String> objectsRead() {
    return rig.target.reads.stream().filter(name -> name.contains("/objects/")).toList();
  }

  @ParameterizedTest
  @EnumSource
  void pruningKeepsTheLastIntactBackupWhenANewerOneIsDamaged(Harm harm) throws IOException {
    BackupManifest oldest = backUp();
    BackupManifest whole = backUp();
    harm.apply(rig.target, rig.ownObject(backUp()));
    assertThat(rig.prune(SECOND).backups()).containsExactly(oldest.getId());
    assertRestores(whole);
  }

  @ParameterizedTest
  @EnumSource
  void theLastIntactBackupCannotBeDropped(Harm harm) throws IOException {
    BackupManifest whole = backUp();
    BackupManifest newer = backUp();
    String object = rig.ownObject(newer);
    harm.apply(rig.target, object);
    assertThatThrownBy(() -> rig.drop(whole.getId()))
        .hasMessageContainingAll(object, "--allow-last");
    rig.drop(newer.getId());
    assertRestores(whole);
  }

  @ParameterizedTest
  @EnumSource
  void theGenerationWithTheLastIntactBackupCannotBeDropped(Harm harm) throws IOException {
    BackupManifest whole = backUp();
    ArchiveRig restored = new ArchiveRig(new FakeSource("test", 2), rig.target.objects);
    restored.cluster.pass(DAY);
    harm.apply(restored.target, restored.ownObject(restored.create().manifest()));
    assertThatThrownBy(() -> restored.drop(ObjectNames.generation(1)))
        .hasMessageContaining("--allow-last");
    assertRestores(whole);
  }

  @Test
  void theLastBackupIsDroppedWithAllowLast() throws IOException {
    String only = backUp().getId();
    try (WriterSession session = rig.session()) {
      assertThat(new Pruner(session, ArchiveRig.SILENT, false).drop(only, true).backups())
          .containsExactly(only);
    }
    assertThat(rig.target.names()).allMatch(name -> name.contains("/inventor"));
  }

  @Test
  void aGenerationThatAnotherClusterStillWritesCannotBeDropped() throws IOException {
    rig.start();
    rig.rounds(2);
    ArchiveRig copy = new ArchiveRig(new FakeSource("test", 2), rig.target.objects);
    copy.cluster.pass(Duration.ofSeconds(11));
    copy.create();
    rig.rounds(30);
    copy.cluster.pass(Duration.ofSeconds(150));
    assertThatThrownBy(() -> copy.drop(ObjectNames.generation(1)))
        .hasMessageContaining("still writes");
    copy.cluster.pass(HOUR);
    copy.drop(ObjectNames.generation(1));
    assertThat(rig.archive.generationNames()).containsExactly(ObjectNames.generation(2));
  }

  @Test
  void pruningVerifiesOnlyTheNewestBackupAndOnlyIfItDeletesOne() throws IOException {
    backUp();
    backUp();
    backUp();
    BackupManifest newest = backUp();
    rig.target.reads.clear();
    rig.prune(DAY);
    assertThat(objectsRead()).isEmpty();
    assertThat(rig.prune(Duration.ofMinutes(150)).backups()).hasSize(2);
    assertThat(objectsRead())
        .map(name -> name.substring(name.lastIndexOf('/') + 1))
        .containsExactlyInAnyOrderElementsOf(
            ManifestObjects.objects(newest).stream().map(it -> it.getName()).distinct().toList());
  }

  @Test
  void theBackupThatCoversTheStartOfThePeriodMustBeWholeToo() throws IOException {
    rig.start(Duration.ofSeconds(19), DAY, 1 << 30);
    rig.rounds(10);
    List<BackupManifest> backups = rig.generation().backups();
    assertThat(backups).hasSize(3);
    rig.target.flipBit(rig.ownObject(backups.get(1)));
    rig.cluster.expireLeases();
    assertThat(rig.prune(Duration.ofSeconds(18)).backups()).isEmpty();
    assertRestores(backups.getFirst());
  }

  @Test
  void theServiceKeepsTheLastIntactBackupAndReplacesADamagedOne() throws IOException {
    BackupManifest whole = backUp();
    rig.start(DAY, Duration.ofSeconds(30), 1 << 30);
    rig.rounds(1);
    rig.target.flipBit(rig.ownObject(rig.generation().backups().getLast()));
    rig.rounds(13);
    assertRestores(whole);
    assertThat(rig.generation().backups()).hasSize(3);
    assertThat(rig.log).anyMatch(line -> line.contains("is damaged"));
  }

  @Test
  void aLogThatWentOnAfterTheNewestBackupStays() throws IOException {
    rig.start();
    rig.rounds(2);
    rig.cluster.expireLeases();
    rig.create();
    rig.start();
    rig.rounds(2);
    rig.cluster.expireLeases();
    rig.cluster.pass(HOUR);
    rig.prune(SECOND);
    assertThat(rig.restore(new RestoreGoal.NewestCut())).isEqualTo(rig.cluster.hashes());
  }

  @Test
  void pruningWithASegmentMissingFromTheListingKeepsRetainedCuts() throws IOException {
    rig.start(Duration.ofSeconds(39), DAY, 1 << 30);
    rig.rounds(10);
    rig.cluster.expireLeases();
    List<Long> cuts = rig.cuts();
    rig.target.unlisted = name -> name.contains("/000000000003-");
    rig.prune(Duration.ofSeconds(22));
    rig.target.unlisted = _ -> false;
    rig.assertRestores(cuts.subList(4, cuts.size()));
  }

  @Test
  void aListingThatLacksAManifestDeletesNothing() throws IOException {
    backUp();
    String newest = backUp().getId();
    List<String> before = rig.target.names();
    rig.target.unlisted = name -> name.endsWith(newest);
    assertThatThrownBy(() -> rig.prune(SECOND)).hasMessageContaining("listing");
    assertThat(rig.target.names()).isEqualTo(before);
  }

  @Test
  void withoutAnInventoryTheListingAloneMakesNoObjectUnused() throws IOException {
    BackupManifest only = backUp();
    rig.numberedInventories().forEach(rig.target::flipBit);
    rig.target.unlisted = name -> name.endsWith(only.getId());
    rig.prune(SECOND);
    rig.target.unlisted = _ -> false;
    assertRestores(only);
  }

  @Test
  void uploadsOfAnInterruptedBackupAreKeptForAWeek() throws IOException {
    backUp();
    backUp();
    List<String> before = rig.target.names();
    rig.cluster.write();
    rig.target.killAfter(5);
    assertThatThrownBy(rig::create).isInstanceOf(FaultyTarget.Killed.class);
    rig.target.killAfter(Integer.MAX_VALUE);
    List<String> sent =
        rig.target.names().stream()
            .filter(name -> name.matches(".*/objects/[0-9a-f]+") && !before.contains(name))
            .toList();
    rig.cluster.pass(DAY);
    assertThat(rig.prune(SECOND).backups()).hasSize(1);
    assertThat(rig.target.names()).containsAll(sent).hasSizeLessThan(before.size() + sent.size());
    rig.cluster.pass(DAY.multipliedBy(7));
    rig.prune(SECOND);
    assertThat(rig.content()).doesNotContainAnyElementsOf(sent).isSubsetOf(before);
  }

  @Test
  void aBackupWithALockedManifestStaysIntactWhileOthersArePruned() throws IOException {
    BackupManifest locked = backUp();
    backUp();
    BackupManifest newest = backUp();
    rig.target.locked = name -> name.endsWith(locked.getId());
    assertThatThrownBy(() -> rig.prune(SECOND))
        .hasMessageContainingAll(locked.getId(), "AccessDenied");
    assertThat(rig.generation().backupIds()).containsExactly(locked.getId(), newest.getId());
    assertThat(rig.generation().inventory().getBackupsList()).contains(locked.getId());
    rig.assertIntact();
  }

  @Test
  void theServiceContinuesAndLimitsRetriesIfDeletesAreDenied() throws IOException {
    rig.target.locked = name -> !name.endsWith("/inventory");
    rig.start(Duration.ofMinutes(2), Duration.ofMinutes(1), 1 << 30);
    rig.rounds(70);
    assertThat(rig.generation().chains().firstEntry().getValue().supersededByMerge())
        .hasSizeGreaterThan(55);
    assertThat(rig.log).anyMatch(line -> line.contains("AccessDenied"));
    assertThat(rig.problems()).isEmpty();
    rig.cluster.expireLeases();
    int[] writes = {0};
    rig.target.beforeWrite = () -> writes[0]++;
    assertThat(catchThrowable(() -> rig.prune(DAY))).hasMessageContaining("AccessDenied");
    assertThat(writes[0]).isLessThan(30);
  }

  @Test
  void withoutAnInventoryAnUnlistedBackupKeepsWhatItSharesWithAnExpiredOne() throws IOException {
    backUp();
    BackupManifest unlisted = backUp();
    backUp();
    List<String> objects =
        rig.target.names().stream().filter(it -> it.contains("/objects/")).toList();
    rig.numberedInventories().forEach(rig.target::flipBit);
    rig.target.unlisted = name -> name.endsWith(unlisted.getId());
    rig.prune(SECOND);
    assertThat(rig.target.names()).containsAll(objects);
    rig.target.unlisted = _ -> false;
    assertRestores(unlisted);
    rig.prune(SECOND);
    assertThat(rig.target.names())
        .filteredOn(it -> it.contains("/objects/"))
        .hasSizeLessThan(objects.size());
  }

  @Test
  void theNewestBackupOutlastsALostInventoryAndListingsThatKeepLackingIt() throws IOException {
    backUp();
    BackupManifest newest = backUp();
    rig.numberedInventories().forEach(rig.target::flipBit);
    rig.target.unlisted = name -> name.endsWith(newest.getId());
    for (int round = 0; round < 2; round++) {
      var _ = catchThrowable(() -> rig.prune(SECOND));
    }
    rig.target.unlisted = _ -> false;
    assertRestores(newest);
  }

  @Test
  void theCutOffUsesTheEarlierClock() throws IOException {
    backUp();
    rig.cluster.lead = Duration.ofDays(30);
    List<Instant> told = new ArrayList<>();
    try (WriterSession session = rig.session()) {
      new Pruner(session, ArchiveRig.SILENT, true).prune(HOUR, told::add);
    }
    assertThat(told).containsExactly(Instant.ofEpochMilli(rig.clock.wallMillis()).minus(HOUR));
  }
}
