package dev.flotilla.backup.recover;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.recovery.v1.CopyFile;
import dev.flotilla.proto.recovery.v1.LogPosition;
import dev.flotilla.proto.recovery.v1.ReadCopyRequest;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.raft.apply.EntryPages;
import dev.flotilla.raft.core.Entry;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.replica.ReplicaCopies;
import java.io.IOException;
import java.util.List;

/**
 * A {@link LogSource} that downloads a surviving node's copy of its replica: a checkpoint of the
 * state machine at {@code copy.getState()}, and all later log entries.
 */
public record SurvivorLog(String description, ReplicaCopy copy, Reader reader)
    implements LogSource {
  private static final String DOWNLOAD_DIRECTORY = "download";

  /** Downloads one chunk of a file of the node's copy. */
  public interface Reader {
    ByteString read(ReadCopyRequest request) throws IOException;
  }

  private interface ChunkConsumer {
    void accept(long offset, ByteString bytes) throws IOException;
  }

  @Override
  public LogPosition committed() {
    long index = Math.min(copy.getCommitIndex(), end().getIndex());
    return index <= copy.getState().getIndex()
        ? copy.getState()
        : LogPosition.newBuilder().setTerm(termAt(index)).setIndex(index).build();
  }

  @Override
  public LogPosition end() {
    return ReplicaCopies.endOf(copy);
  }

  @Override
  public long termAt(long index) {
    // The list has the position of each term's last entry, in ascending order.
    return copy.getTermEndsList().stream()
        .filter(end -> end.getIndex() >= index)
        .mapToLong(LogPosition::getTerm)
        .findFirst()
        .orElse(0);
  }

  @Override
  public Replay replay(GroupSpec group, Workspace workspace, ProgressMeter progress)
      throws IOException {
    progress.begin(
        "reading %s from %s".formatted(group.getName(), description),
        copy.getFilesList().stream().mapToLong(CopyFile::getSizeBytes).sum());
    Replay replay = new Replay(workspace, group.getId(), group.getName(), group.getKind());
    try {
      install(replay, workspace, progress);
      // Apply the whole log: an entry not known to be committed may still have been acknowledged.
      long last = end().getIndex();
      for (CopyFile file : filesIn(ReplicaCopies.LOG)) {
        ByteString.Output content = ByteString.newOutput();
        fetch(file, progress, (_, bytes) -> bytes.writeTo(content));
        List<Entry> entries = ReplicaCopies.parseEntries(content.toByteString());
        replay.apply(
            EntryPages.toCommittedEntries(
                entries.stream().filter(it -> it.index() <= last).toList()));
      }
      replay.requirePosition(
          last, last == copy.getState().getIndex() ? copy.getState().getTerm() : termAt(last));
      progress.end();
      return replay;
    } catch (IOException | RuntimeException e) {
      replay.close();
      throw e;
    }
  }

  private void install(Replay replay, Workspace workspace, ProgressMeter progress)
      throws IOException {
    Disk disk = workspace.disk();
    workspace.createEmptyDirectory(DOWNLOAD_DIRECTORY);
    for (CopyFile file : filesIn(ReplicaCopies.STATE)) {
      String path =
          DOWNLOAD_DIRECTORY + "/" + file.getName().substring(ReplicaCopies.STATE.length());
      try (DiskFile out = disk.open(path, Disk.OpenMode.CREATE_NEW)) {
        fetch(file, progress, (offset, bytes) -> out.write(offset, bytes.asReadOnlyByteBuffer()));
      }
    }
    replay.install(DOWNLOAD_DIRECTORY);
    disk.deleteRecursively(DOWNLOAD_DIRECTORY);
    replay.requirePosition(copy.getState().getIndex(), copy.getState().getTerm());
    replay.requireHash(copy.getStateHash());
  }

  private List<CopyFile> filesIn(String prefix) {
    return copy.getFilesList().stream().filter(file -> file.getName().startsWith(prefix)).toList();
  }

  private void fetch(CopyFile file, ProgressMeter progress, ChunkConsumer consumer)
      throws IOException {
    if (!ReplicaCopies.isFileName(file.getName())) {
      throw new IOException(description + " names an invalid file");
    }
    ReadCopyRequest.Builder request =
        ReadCopyRequest.newBuilder().setFolder(copy.getFolder()).setFile(file.getName());
    for (long offset = 0; offset < file.getSizeBytes(); ) {
      ByteString bytes = reader.read(request.setOffset(offset).build());
      if (bytes.isEmpty()) {
        throw new IOException("%s of %s is cut short".formatted(file.getName(), description));
      }
      consumer.accept(offset, bytes);
      offset += bytes.size();
      progress.advance(bytes.size());
    }
  }
}
