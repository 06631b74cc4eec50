package dev.flotilla.backup.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.service.ArchiveService;
import dev.flotilla.backup.service.ServiceSettings;
import dev.flotilla.backup.service.ServiceTask;
import dev.flotilla.backup.write.WriterSession;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WatchedTargetTest {
  private static final byte[] CONTENT = {1};

  private final ArchiveRig rig = new ArchiveRig();
  private final Target target = new WatchedTarget(rig.target);

  private void empty() {
    rig.target.names().forEach(rig.target.objects::delete);
  }

  private void rounds(ArchiveService service, int count) throws IOException {
    for (int round = 0; round < count; round++) {
      rig.cluster.write();
      rig.cluster.pass(ArchiveRig.CUT_EVERY);
      for (ServiceTask task : service.tasks()) {
        var _ = task.step();
      }
    }
  }

  @Test
  void whileTheTargetIsEmptyTheLogWaitsAndTheAgeGrows() throws IOException {
    Archive archive = new Archive(new ObjectStore(target, null), OrderedExecutor.SERIAL);
    Duration day = Duration.ofDays(1);
    ArchiveService service =
        new ArchiveService(
            WriterSession.open(rig.cluster, archive, "test", rig.cluster),
            OrderedExecutor.SERIAL,
            rig.spool,
            new ServiceSettings(
                day, day, ArchiveRig.CUT_EVERY, Duration.ofMinutes(1), 1 << 30, true),
            rig.cluster,
            ArchiveRig.SILENT,
            rig.log::add);
    rounds(service, 3);
    long restorable = rig.cluster.reported().getRestorableMillis();
    MemoryTarget disk = rig.target.objects.copy();
    empty();

    rounds(service, 15);
    assertThat(rig.target.names()).isEmpty();
    assertThat(rig.spool.names()).hasSize(15);
    assertThat(rig.cluster.reported().getRestorableMillis()).isEqualTo(restorable);

    for (Target.ObjectInfo object : disk.list("")) {
      rig.target.objects.put(object.name(), disk.get(object.name()).orElseThrow());
    }
    rounds(service, 3);
    assertThat(rig.spool.names()).isEmpty();
    assertThat(rig.generation().ranges()).hasSize(1);
    assertThat(rig.log).noneMatch(line -> line.contains("gap"));
    rig.assertIntact();
  }

  @Test
  void aTargetEmptiedDuringAWriteFailsThatWriteAndAllLaterCalls() throws IOException {
    target.put("g/a", CONTENT);
    target.put("g/inventory", CONTENT);
    rig.target.beforeWrite = this::empty;
    assertThatThrownBy(() -> target.put("g/inventory", CONTENT)).hasMessageContaining("vanished");
    rig.target.beforeWrite = () -> {};
    rig.target.objects.put("other/x", CONTENT);
    assertThatThrownBy(() -> target.put("g/b", CONTENT)).hasMessageContaining("vanished");
    assertThatThrownBy(() -> target.list("g/")).hasMessageContaining("vanished");
    assertThatThrownBy(() -> target.get("g/a")).hasMessageContaining("vanished");
    assertThat(rig.target.names()).containsExactly("g/inventory", "other/x");
  }

  @Test
  void anEmptiedTargetIsDetectedAfterOnlyAListing() throws IOException {
    rig.target.objects.put("g/a", CONTENT);
    assertThat(target.list("g/")).hasSize(1);
    empty();
    assertThatThrownBy(() -> target.put("g/b", CONTENT)).hasMessageContaining("vanished");
  }

  @Test
  void neitherLostObjectsNorTheWritersOwnDeletesAreAnOutage() throws IOException {
    for (String name : List.of("g/a", "g/b", "g/c")) {
      target.put(name, CONTENT);
    }
    rig.target.objects.delete("g/c");
    target.put("g/d", CONTENT);
    for (String name : List.of("g/a", "g/b", "g/d")) {
      target.delete(name);
    }
    target.put("g/e", CONTENT);
    assertThat(rig.target.names()).containsExactly("g/e");
  }
}
