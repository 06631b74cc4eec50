package dev.flotilla.backup.write;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FaultyTarget;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.backup.service.ArchiveService;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Backups never replace an object and never need to delete one. */
final class WriteOnceTargetTest {
  private static final String INVENTORY = ObjectNames.inventory(ObjectNames.generation(1));

  private final ArchiveRig rig = new ArchiveRig();

  private List<String> names(String part) {
    return rig.target.names().stream().filter(name -> name.contains(part)).toList();
  }

  private int formatOfTheOldInventory() {
    return ByteBuffer.wrap(rig.target.objects.get(INVENTORY).orElseThrow()).getShort(4);
  }

  @Test
  void aTargetWithTheSingleInventoryOfRelease03IsContinued() throws IOException {
    rig.create();
    byte[] inventory = rig.generation().inventory().toByteArray();
    rig.numberedInventories().forEach(rig.target.objects::delete);
    rig.archive.store().put(INVENTORY, inventory);
    assertThat(formatOfTheOldInventory()).isOne();

    rig.create();

    assertThat(formatOfTheOldInventory()).isEqualTo(2);
    assertThat(rig.generation().inventory().getBackupsList()).hasSize(2);
    rig.assertIntact();
  }

  @Test
  void backupsGoOnWhereNothingCanBeReplacedOrDeleted() throws IOException {
    rig.target.writeOnce = true;
    rig.create();
    rig.create();
    rig.start(Duration.ofMinutes(1), Duration.ofSeconds(1), 1 << 30);
    rig.rounds(40);

    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
    assertThat(rig.problems()).isEmpty();
    assertThat(rig.generation().backups()).hasSize(6);
    assertThat(rig.target.puts).doesNotHaveDuplicates();
    assertThat(rig.log)
        .anyMatch(line -> line.startsWith("pruning has failed") && line.contains("AccessDenied"))
        .noneMatch(line -> line.contains("works again"));
  }

  @Test
  void theLogAddsOneInventoryAMinuteAndOnlyTheNewestStays() throws IOException {
    rig.start();
    rig.rounds(2);
    rig.target.puts.clear();
    rig.rounds(36);

    assertThat(rig.target.puts).filteredOn(name -> name.contains("/inventor")).hasSizeBetween(2, 6);
    assertThat(names("/inventor")).hasSize(2);
  }

  @Test
  void theLossOfAnyBackupSegmentOrInventoryIsNoticed() throws IOException {
    rig.create();
    ArchiveService service = rig.start();
    rig.rounds(4);
    service.finish();

    for (String name : rig.target.names()) {
      if (!name.contains("/objects/") && !name.equals(names("/log/").getFirst())) {
        ArchiveRig harmed = rig.copy();
        harmed.target.objects.delete(name);
        assertThat(harmed.problems()).as(name).singleElement().asString().contains("is missing");
      }
    }
  }

  @Test
  void aHoleIsNoticedBeforeTheInventoryHasTheSegment() throws IOException {
    rig.start();
    rig.rounds(5);
    rig.target.objects.delete(names("/log/").get(3));

    assertThat(rig.problems()).singleElement().asString().contains("is missing");
  }

  @Test
  void aRestartedServiceLogsThatTheEndOfTheArchivedLogIsMissing() throws IOException {
    rig.start();
    rig.rounds(5);
    rig.target.objects.delete(names("/log/").getLast());

    rig.start();
    rig.rounds(2);

    assertThat(rig.log).anyMatch(line -> line.endsWith("the end of the archived log is missing"));
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
  }

  @Test
  void aWriterMayBeKilledAtEveryWrite() throws IOException {
    int writes = 0;
    for (boolean killed = true; killed; writes++) {
      ArchiveRig fresh = rig.copy();
      fresh.target.killAfter(writes);
      try {
        fresh.create();
        killed = false;
      } catch (FaultyTarget.Killed _) {
        fresh.cluster.expireLeases();
      }
      fresh.target.killAfter(Integer.MAX_VALUE);
      assertThat(fresh.problems()).as("after write %d", writes).isEmpty();
      fresh.create();
      fresh.assertIntact();
    }
    assertThat(writes).isGreaterThan(8);
  }

  @Test
  void aFullTargetIsPrunedAndAnotherGenerationIsDroppedWhole() throws IOException {
    rig.create();
    ArchiveRig next = new ArchiveRig(rig.cluster.restored(2), rig.target.objects);
    next.create();
    next.cluster.pass(Duration.ofHours(1));
    next.create();

    next.target.capacity = next.target.bytes();
    assertThat(next.prune(Duration.ofSeconds(1)).backups()).hasSize(1);
    try (WriterSession session = next.session()) {
      new Pruner(session, ArchiveRig.SILENT, false).drop(ObjectNames.generation(1));
    }

    assertThat(names(ObjectNames.generation(1))).isEmpty();
    next.assertIntact();
  }
}
