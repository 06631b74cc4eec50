package dev.flotilla.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.storage.MemoryTarget;
import dev.flotilla.proto.archive.v1.BackupManifest;
import dev.flotilla.proto.archive.v1.Inventory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests which generation a restore chooses. The first cluster's clock is ahead, so its cuts have
 * the latest timestamps.
 */
final class LineageTest {
  private final ArchiveRig first = new ArchiveRig();

  @BeforeEach
  void backUpAheadOfTime() throws IOException {
    first.cluster.lead = Duration.ofDays(30);
    first.create();
  }

  private ArchiveRig backUp(FakeSource cluster) throws IOException {
    ArchiveRig rig = new ArchiveRig(cluster, first.target.objects);
    cluster.pass(Duration.ofMinutes(5));
    rig.create();
    return rig;
  }

  private RestorePoint newest() throws IOException {
    return first.archive.choose(new RestoreGoal.NewestCut(), (String) null);
  }

  private void assertTaken(ArchiveRig living) throws IOException {
    assertThat(first.restore(new RestoreGoal.NewestCut())).isEqualTo(living.cluster.hashes());
    assertThat(first.restore(new RestoreGoal.End())).isEqualTo(living.cluster.hashes());
    assertThat(first.generation().name()).isEqualTo(newest().generation());
  }

  private void assertUndecided() {
    assertThatThrownBy(this::newest)
        .hasMessageContainingAll(
            "--generation", ObjectNames.generation(1), ObjectNames.generation(2));
  }

  @Test
  void aRestoredClustersGenerationIsChosenOverItsParent() throws IOException {
    assertTaken(backUp(first.cluster.restored(2)));
    assertThat(newest().notices()).isEmpty();
  }

  @Test
  void aGrandchildGenerationIsChosenEvenIfItsParentUsedAnotherTarget() throws IOException {
    ArchiveRig second = new ArchiveRig(first.cluster.restored(2), new MemoryTarget());
    second.create();

    assertTaken(backUp(second.cluster.restored(3)));
    assertThat(newest().notices()).isEmpty();
  }

  @Test
  void lineageSurvivesTheLossOfParentAndChildInventories() throws IOException {
    ArchiveRig second = backUp(first.cluster.restored(2));
    first.target.objects.delete(ObjectNames.inventory(ObjectNames.generation(1)));
    first.target.objects.delete(ObjectNames.inventory(ObjectNames.generation(2)));
    second.create();

    assertTaken(second);
  }

  @Test
  void aGenerationMustBeNamedIfTheParentContinuesAfterARestore() throws IOException {
    backUp(first.cluster.restored(2));
    backUp(first.cluster);

    assertUndecided();
    assertThat(first.archive.choose(new RestoreGoal.End(), ObjectNames.generation(1)).cut())
        .extracting(cut -> cut.getMillis())
        .isEqualTo(first.cluster.hashesAtCuts.lastKey());
  }

  @Test
  void theLaterOfTwoRestoresIsChosenUntilTheEarlierOneBacksUpAgain() throws IOException {
    FakeSource earlier = first.cluster.restored(2);
    earlier.lead = Duration.ofDays(1);
    backUp(earlier);

    assertTaken(backUp(first.cluster.restored(3)));
    assertThat(newest().notices())
        .singleElement()
        .asString()
        .contains(ObjectNames.generation(2), "--generation")
        .doesNotContain(ObjectNames.generation(1));

    backUp(earlier);
    assertThatThrownBy(this::newest)
        .hasMessageContainingAll(ObjectNames.generation(2), ObjectNames.generation(3));
  }

  @Test
  void aRecreatedClustersGenerationIsChosenWithANotice() throws IOException {
    assertTaken(backUp(new FakeSource("test", 2)));
    assertThat(newest().notices())
        .singleElement()
        .asString()
        .contains(ObjectNames.generation(1), "--generation");
  }

  @Test
  void aChildGenerationWithoutABackupIsSkippedWithANotice() throws IOException {
    new ArchiveRig(first.cluster.restored(2), first.target.objects).start();

    assertThat(newest().generation()).isEqualTo(ObjectNames.generation(1));
    assertThat(newest().notices()).singleElement().asString().contains(ObjectNames.generation(2));
  }

  @Test
  void aDamagedManifestDoesNotHideTheChild() throws IOException {
    long label = backUp(first.cluster.restored(2)).cluster.hashesAtCuts.lastKey();
    String manifest = ObjectNames.backups(ObjectNames.generation(2)) + ObjectNames.backupId(label);
    first.target.flipBit(manifest);

    assertThatThrownBy(this::newest).hasMessageContaining(manifest);
  }

  @Test
  void generationsOfRelease03GoByTheirLabelsUnlessTheirIndexesShowARestore() throws IOException {
    backUp(new FakeSource("test", 2));
    rewriteAsRelease03(1, 0);
    rewriteAsRelease03(2, 0);
    assertThat(newest().generation()).isEqualTo(ObjectNames.generation(1));
    assertThat(newest().notices()).singleElement().asString().contains("--generation");

    rewriteAsRelease03(2, 1_800_000_000_000_000L);
    assertUndecided();
  }

  private void rewriteAsRelease03(long number, long floor) throws IOException {
    Generation found = first.archive.generation(ObjectNames.generation(number));
    Inventory inventory = found.inventory().toBuilder().clearDescent().clearLastLabel().build();
    first.numberedInventories().stream()
        .filter(name -> name.startsWith(found.name()))
        .forEach(first.target.objects::delete);
    first.archive.store().put(ObjectNames.inventory(found.name()), inventory.toByteArray());
    for (BackupManifest backup : List.copyOf(found.backups())) {
      BackupManifest.Builder old = backup.toBuilder().clearDescent();
      old.getCutBuilder()
          .clearClockMillis()
          .getPositionsBuilderList()
          .forEach(at -> at.setIndex(at.getIndex() + floor));
      first
          .archive
          .store()
          .put(ObjectNames.backups(found.name()) + backup.getId(), old.build().toByteArray());
    }
  }
}
