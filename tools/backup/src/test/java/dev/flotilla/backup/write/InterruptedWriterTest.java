package dev.flotilla.backup.write;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.ManifestObjects;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.backup.fixture.FaultyTarget;
import dev.flotilla.backup.format.ObjectNames;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each writer is killed at each of its writes in turn. */
final class InterruptedWriterTest {
  private interface Job {
    void run(ArchiveRig rig) throws IOException;
  }

  /** Returns the number of writes that the job has. */
  private static int killAtEveryWrite(ArchiveRig before, Job job, Job afterKill)
      throws IOException {
    for (int writes = 0; ; writes++) {
      ArchiveRig rig = before.copy();
      rig.target.killAfter(writes);
      try {
        job.run(rig);
        return writes;
      } catch (FaultyTarget.Killed _) {
        rig.target.killAfter(Integer.MAX_VALUE);
        rig.cluster.expireLeases();
        afterKill.run(rig);
      }
    }
  }

  @Test
  void aFirstBackupKilledAtAnyWriteCanBeRepeated() throws IOException {
    int writes =
        killAtEveryWrite(
            new ArchiveRig(),
            ArchiveRig::create,
            rig -> {
              assertThat(rig.problems()).isEmpty();
              rig.create();
              rig.assertIntact();
            });
    assertThat(writes).isGreaterThan(8);
  }

  @Test
  void aKilledBackupHarmsNoEarlierOneAndItsLeftoversArePruned() throws IOException {
    ArchiveRig before = new ArchiveRig();
    before.create();
    before.create();
    List<Long> earlier = before.cuts();
    int writes =
        killAtEveryWrite(
            before,
            ArchiveRig::create,
            rig -> {
              rig.assertIntact();
              assertThat(rig.cuts()).containsAll(earlier);
              BackupManifest last = rig.create().manifest();
              rig.assertIntact();
              rig.cluster.pass(Duration.ofHours(1));
              rig.prune(Duration.ofMinutes(1));
              long objects = ManifestObjects.objects(last).stream().distinct().count();
              assertThat(rig.content()).hasSize((int) objects + 2);
              assertThat(rig.numberedInventories()).hasSize(1);
            });
    assertThat(writes).isGreaterThan(4);
  }

  @Test
  void pruning() throws IOException {
    ArchiveRig before = new ArchiveRig();
    before.create();
    before.start(Duration.ofSeconds(20), Duration.ofDays(1), 1 << 30);
    before.rounds(3);
    before.cluster.write();
    before.cluster.compactAll();
    before.rounds(11);
    Duration keep = Duration.ofSeconds(18);
    long horizon = before.cluster.wallMillis() - keep.toMillis();
    List<Long> promised = before.cuts().stream().filter(label -> label >= horizon).toList();
    ArchiveRig finished = before.copy();
    assertThat(finished.prune(keep).backups()).hasSizeGreaterThan(2);

    int writes =
        killAtEveryWrite(
            before,
            rig -> rig.prune(keep),
            rig -> {
              assertThat(rig.problems()).isEmpty();
              rig.assertRestores(promised);
              rig.prune(keep);
              assertThat(rig.content()).isEqualTo(finished.content());
            });
    assertThat(writes).isGreaterThan(20);
  }

  @Test
  void aGenerationDropKilledAtAnyWriteCanBeRepeated() throws IOException {
    ArchiveRig old = new ArchiveRig();
    old.start();
    old.rounds(3);
    ArchiveRig before = new ArchiveRig(new FakeSource("test", 2), old.target.objects);
    before.cluster.pass(Duration.ofHours(1));
    before.create();
    Job drop =
        rig -> {
          try (WriterSession session = rig.session()) {
            new Pruner(session, ArchiveRig.SILENT, false).drop(ObjectNames.generation(1));
          }
        };
    int writes =
        killAtEveryWrite(
            before,
            drop,
            rig -> {
              rig.assertIntact();
              drop.run(rig);
              assertThat(rig.target.names())
                  .allMatch(name -> name.startsWith(ObjectNames.generation(2)));
            });
    assertThat(writes).isGreaterThan(10);
  }

  @Test
  void aServiceKilledAtAnyTargetOrSpoolWriteResumesWithoutAGap() throws IOException {
    for (boolean inSpool : List.of(false, true)) {
      int writes = 0;
      for (boolean killed = true; killed; writes++) {
        ArchiveRig rig = new ArchiveRig();
        FaultyTarget disk = inSpool ? rig.spool : rig.target;
        disk.killAfter(writes);
        killed = false;
        try {
          rig.start();
          rig.rounds(4);
        } catch (FaultyTarget.Killed _) {
          killed = true;
        }
        disk.killAfter(Integer.MAX_VALUE);
        rig.start();
        rig.rounds(2);
        rig.assertIntact();
        assertThat(rig.generation().ranges()).as("no gap after write %d", writes).hasSize(1);
        assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
        assertThat(rig.spool.names()).isEmpty();
      }
      assertThat(writes).isGreaterThan(8);
    }
  }
}
