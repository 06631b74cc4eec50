package dev.flotilla.backup.write;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.FakeSource;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

final class BackupJobTest {
  private final ArchiveRig rig = new ArchiveRig();

  @Test
  void aBackupRestoresToItsCutDespiteConcurrentWrites() throws IOException {
    BackupManifest backup = rig.create().manifest();
    assertThat(backup.getGroups(0).getLogList()).isNotEmpty();
    assertThat(rig.restore(new RestoreGoal.Backup(backup.getId())))
        .isEqualTo(rig.cluster.hashesAtCuts.get(backup.getCut().getMillis()));
    assertThat(rig.cluster.openCheckpoints).isZero();
    assertThat(rig.cluster.reported().getRestorableMillis()).isEqualTo(backup.getCut().getMillis());
  }

  @Test
  void filesAlreadyInTheTargetAreNotTransferred() throws IOException {
    IntStream.range(0, 20).forEach(_ -> rig.cluster.write(3, 500_000));
    BackupJob.Result first = rig.create();
    assertThat(first.manifest().getGroups(2).getFilesList())
        .anyMatch(file -> file.getPartsCount() > 1);
    rig.cluster.bytesRead = 0;
    assertThat(rig.create().sentBytes()).isLessThan(first.sentBytes() / 100);
    assertThat(rig.cluster.bytesRead).isLessThan(first.sentBytes() / 100);
    rig.assertIntact();
  }

  @Test
  void aGroupThatAppearsMeanwhileIsInTheBackup() throws IOException {
    rig.cluster.afterCheckpoint =
        () -> {
          rig.cluster.addGroup(4);
          rig.cluster.afterCheckpoint = rig.cluster::write;
        };
    assertThat(rig.create().manifest().getGroupsCount()).isEqualTo(4);
    rig.assertIntact();
  }

  @Test
  void aBackupRestartsWhenTheNodesCompactTheLog() throws IOException {
    rig.cluster.afterCheckpoint =
        () -> {
          rig.cluster.write();
          rig.cluster.compactAll();
          rig.cluster.afterCheckpoint = rig.cluster::write;
        };
    rig.create();
    rig.assertIntact();
    assertThat(rig.cluster.openCheckpoints).isZero();
  }

  @Test
  void aFullOrUnreachableTargetIsLeftAsItWas() throws IOException {
    rig.create();
    List<String> before = rig.content();
    rig.cluster.write(2, 20_000);

    rig.target.capacity = rig.target.bytes() + 10_000;
    assertThatThrownBy(rig::create)
        .hasMessageContainingAll("cannot write", "memory", "No space left");
    assertThat(rig.content()).isEqualTo(before);
    rig.target.down = true;
    assertThatThrownBy(rig::create).hasMessage("cannot list memory: Connection refused");
    rig.target.down = false;
    assertThat(rig.content()).isEqualTo(before);
    rig.assertIntact();
    assertThat(rig.cluster.openCheckpoints).isZero();
  }

  @Test
  void anotherClustersTargetIsRefused() throws IOException {
    rig.create();
    List<String> before = rig.target.names();
    ArchiveRig other = new ArchiveRig(new FakeSource("other", 2), rig.target.objects);
    assertThatThrownBy(other::create).hasMessageContaining("has the backups of the cluster test");
    assertThatThrownBy(() -> other.prune(Duration.ofSeconds(1)))
        .hasMessageContaining("of the cluster test");
    assertThat(rig.target.names()).isEqualTo(before);
  }

  @Test
  void pruningCannotRunBesideABackupEvenByAnotherPath() throws IOException {
    rig.create();
    ArchiveRig otherPath = new ArchiveRig(rig.cluster, rig.target.objects);
    otherPath.target.location = "/mnt/elsewhere";
    AtomicInteger refusals = new AtomicInteger();
    rig.target.beforeWrite =
        () -> {
          assertThatThrownBy(() -> otherPath.prune(Duration.ofSeconds(1)))
              .hasMessageContaining("lease");
          refusals.incrementAndGet();
        };
    rig.create();
    assertThat(refusals).hasValueGreaterThan(3);
    rig.assertIntact();
  }

  @Test
  void aWriterThatWasPausedWhileAnotherPrunedWritesNoManifest() throws IOException {
    rig.create();
    ArchiveRig other = new ArchiveRig(rig.cluster, rig.target.objects);
    AtomicInteger writes = new AtomicInteger();
    rig.target.beforeWrite =
        () -> {
          if (writes.incrementAndGet() == 4) {
            rig.cluster.expireLeases();
            try {
              assertThat(other.prune(Duration.ofDays(1)).objects()).isNotEmpty();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }
        };
    assertThatThrownBy(rig::create).isInstanceOf(SourceException.class);
    assertThat(rig.generation().backups()).hasSize(1);
    rig.assertIntact();
  }

  @Test
  void aBackupOutlivesTheNodeThatItReadsFrom() throws IOException {
    // The first backup loses its node while reading a file, and the second while requesting a hash.
    for (int backups = 1; backups <= 2; backups++) {
      rig.cluster.doomedCheckpoints = 1;
      rig.create();
      assertThat(rig.generation().backups()).hasSize(backups);
    }
    assertThat(rig.cluster.openCheckpoints).isZero();
    rig.assertIntact();
  }

  @Test
  void nodesThatKeepDyingEndTheBackupAsUnavailable() {
    rig.cluster.doomedCheckpoints = Integer.MAX_VALUE;
    assertThatThrownBy(rig::create)
        .isInstanceOfSatisfying(
            SourceException.class,
            e -> assertThat(e.reason()).isEqualTo(SourceException.Reason.UNAVAILABLE));
    assertThat(rig.cluster.openCheckpoints).isZero();
  }

  @Test
  void aLaterFormatIsRefusedByReadersAndWriters() throws IOException {
    rig.create();
    for (String name : rig.target.names()) {
      ByteBuffer object =
          ByteBuffer.wrap(rig.target.objects.get(name).orElseThrow()).putShort(4, (short) 2);
      CRC32C checksum = new CRC32C();
      checksum.update(name.getBytes(UTF_8));
      checksum.update(object.array(), 0, object.limit() - 4);
      rig.target.objects.put(
          name, object.putInt(object.limit() - 4, (int) checksum.getValue()).array());
    }
    rig.target.killAfter(0);
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.End()))
        .hasMessageContaining("has format version 2");
    assertThatThrownBy(rig::problems).hasMessageContaining("has format version 2");
    assertThatThrownBy(rig::create).hasMessageContaining("has format version 2");
    assertThatThrownBy(() -> rig.prune(Duration.ofSeconds(1)))
        .hasMessageContaining("has format version 2");
  }

  @Test
  void theLogOfALaterLevelIsNotReplayed() throws IOException {
    rig.start();
    rig.rounds(2);
    List<Long> known = rig.cuts();
    rig.cluster.level = Levels.NEWEST + 1;
    rig.rounds(10);
    assertThatThrownBy(() -> rig.restore(new RestoreGoal.End()))
        .hasMessageContaining("knows only levels up to");
    rig.assertRestores(known);
  }
}
