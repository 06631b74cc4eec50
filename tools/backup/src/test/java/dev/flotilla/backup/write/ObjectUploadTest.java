package dev.flotilla.backup.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.storage.Target;
import dev.flotilla.backup.storage.TargetException;
import dev.flotilla.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a backup sends to a bucket that fails, archives objects, or lets none be replaced. */
final class ObjectUploadTest {
  private final ArchiveRig rig = new ArchiveRig();
  private final Set<String> archived = new HashSet<>();
  private final List<String> sent = new ArrayList<>();
  private int failingPut;
  private boolean writeOnce;

  private final class Bucket implements Target {
    @Override
    public void put(String name, byte[] content) throws IOException {
      if (name.contains("/objects/")) {
        if (--failingPut == 0) {
          throw new IOException("InternalError");
        }
        if (writeOnce && rig.target.get(name).isPresent()) {
          throw new TargetException(Kind.PROTECTED, "AccessDenied");
        }
        sent.add(name);
      }
      archived.remove(name);
      rig.target.put(name, content);
    }

    @Override
    public Optional<byte[]> get(String name) throws IOException {
      if (archived.contains(name)) {
        throw new TargetException(Kind.ARCHIVED, "InvalidObjectState");
      }
      return rig.target.get(name);
    }

    @Override
    public List<ObjectInfo> list(String folder) throws IOException {
      return rig.target.list(folder).stream()
          .map(it ->
              new ObjectInfo(it.name(), it.size(), archived.contains(it.name()) ? "GLACIER" : ""))
          .toList();
    }

    @Override
    public void delete(String name) throws IOException {
      rig.target.delete(name);
    }

    @Override
    public String location() {
      return rig.target.location();
    }
  }

  @BeforeEach
  void keepTheFilesAsTheyAre() {
    rig.cluster.write();
    rig.cluster.afterCheckpoint = () -> {};
  }

  private BackupJob.Result create(boolean readBack) throws IOException {
    sent.clear();
    Archive archive = new Archive(new ObjectStore(new Bucket(), null), OrderedExecutor.SERIAL);
    try (WriterSession session = WriterSession.open(rig.cluster, archive, "test", rig.cluster)) {
      return new BackupJob(session, ArchiveRig.SILENT, readBack).run();
    }
  }

  @Test
  void aFailedBackupLeavesWhatItHasSentAndTheRepeatSendsOnlyTheRest() throws IOException {
    failingPut = 3;
    assertThatThrownBy(() -> create(true)).hasMessageContaining("InternalError");
    List<String> first = List.copyOf(sent);
    assertThat(rig.target.names()).containsAll(first);
    create(true);
    assertThat(first).hasSize(2).doesNotContainAnyElementsOf(sent);
    rig.assertIntact();
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, false", "true, true", "false, true"})
  void anArchivedObjectIsSentAgainOnce(boolean readBack, boolean writeOnce) throws IOException {
    this.writeOnce = writeOnce;
    create(readBack);
    List<String> first = List.copyOf(sent);
    archived.addAll(first);
    BackupJob.Result second = create(readBack);
    assertThat(sent).hasSameSizeAs(first);
    archived.forEach(rig.target.objects::delete);
    assertThat(rig.restore(new RestoreGoal.Backup(second.manifest().getId())))
        .isEqualTo(rig.cluster.hashes());
    archived.forEach(name -> rig.target.objects.put(name, new byte[0]));
    create(readBack);
    assertThat(sent).isEmpty();
  }

  @Test
  void aDamagedObjectThatCannotBeReplacedGetsAnotherName() throws IOException {
    writeOnce = true;
    create(true);
    rig.target.flipBit(sent.getFirst());
    BackupJob.Result second = create(true);
    assertThat(sent).hasSize(1);
    assertThat(rig.restore(new RestoreGoal.Backup(second.manifest().getId())))
        .isEqualTo(rig.cluster.hashes());
  }
}
