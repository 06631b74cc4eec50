package dev.flotilla.raft.apply;

import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.DiskFullException;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.NoSpaceException;
import dev.flotilla.raft.fsm.SimpleStateMachine;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.fsm.Wake;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Adapts an in-memory {@link SimpleStateMachine} to {@link StateMachine} by saving it in one file,
 * {@code STATE}. Each write replaces the whole file, so a crash leaves the old state or the new
 * one.
 *
 * <p>The file contains the CRC32C of the rest (4 bytes); the applied index, its term and the latest
 * entry timestamp (8 bytes each); and the saved state.
 */
public final class SavedStateMachine implements StateMachine {
  private static final String FILE = "/STATE";
  private static final int CHECKSUM_BYTES = 4;
  private static final int HEADER_BYTES = CHECKSUM_BYTES + 3 * Long.BYTES;

  private final Disk disk;
  private final String directory;
  private final SimpleStateMachine state;
  private AppliedPosition applied = AppliedPosition.NONE;
  private long latestTimestampMillis;

  public SavedStateMachine(Disk disk, String directory, SimpleStateMachine state)
      throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.state = state;
    if (disk.exists(directory + FILE)) {
      load(read(directory));
    }
  }

  @Override
  public AppliedPosition applied() {
    return applied;
  }

  @Override
  public List<List<byte[]>> apply(List<CommittedEntry> entries) {
    List<List<byte[]>> results = new ArrayList<>(entries.size());
    for (CommittedEntry entry : entries) {
      results.add(entry.commands().stream().map(state::apply).toList());
      applied = new AppliedPosition(entry.index(), entry.term());
      latestTimestampMillis = Math.max(latestTimestampMillis, entry.stampMillis());
    }
    return results;
  }

  /** Answers a query. A simple state machine has no use for the group's time. */
  @Override
  public byte[] query(byte[] query, long groupMillis) {
    return state.query(query);
  }

  @Override
  public AppliedPosition flush() {
    return checkpoint(directory);
  }

  @Override
  public AppliedPosition checkpoint(String target) {
    write(target, serialize());
    return applied;
  }

  @Override
  public void install(String source) {
    ByteBuffer content;
    try {
      content = read(source);
    } catch (IOException e) {
      throw new StateStorageException("reading " + source + FILE, /* damage= */ false, e);
    }
    write(directory, content.duplicate());
    load(content);
  }

  private void write(String target, ByteBuffer content) {
    try {
      DiskFiles.writeAtomically(disk, target + FILE, content);
      disk.syncDirectory(target);
    } catch (IOException e) {
      throw DiskFullException.isCauseOf(e)
          ? new NoSpaceException("writing " + target + FILE, e)
          : new StateStorageException("writing " + target + FILE, /* damage= */ false, e);
    }
  }

  private ByteBuffer read(String source) throws IOException {
    ByteBuffer content;
    try (DiskFile file = disk.open(source + FILE, Disk.OpenMode.READ)) {
      content = ByteBuffer.allocate(Math.toIntExact(file.size()));
      file.read(0, content);
    }
    content.flip();
    if (content.limit() < HEADER_BYTES || content.getInt(0) != checksum(content)) {
      throw new StateStorageException(source + FILE + " fails its checksum", /* damage= */ true);
    }
    return content;
  }

  private ByteBuffer serialize() {
    byte[] saved = state.save();
    ByteBuffer content = ByteBuffer.allocate(HEADER_BYTES + saved.length);
    content.position(CHECKSUM_BYTES);
    content
        .putLong(applied.index())
        .putLong(applied.term())
        .putLong(latestTimestampMillis)
        .put(saved);
    return content.putInt(0, checksum(content)).flip();
  }

  private static int checksum(ByteBuffer content) {
    return DiskFiles.crc32c(content.slice(CHECKSUM_BYTES, content.limit() - CHECKSUM_BYTES));
  }

  private void load(ByteBuffer content) {
    content.position(CHECKSUM_BYTES);
    applied = new AppliedPosition(content.getLong(), content.getLong());
    latestTimestampMillis = content.getLong();
    byte[] saved = new byte[content.remaining()];
    content.get(saved);
    state.load(saved);
  }

  @Override
  public long clockMillis() {
    return latestTimestampMillis;
  }

  @Override
  public long stateHash() {
    return Integer.toUnsignedLong(checksum(serialize()));
  }

  /** Returns empty, because a simple state machine schedules no timed commands. */
  @Override
  public Optional<Wake> wake() {
    return Optional.empty();
  }

  @Override
  public void close() {}
}
