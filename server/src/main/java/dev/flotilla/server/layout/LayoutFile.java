package dev.flotilla.server.layout;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.raft.env.Disk;
import dev.flotilla.raft.env.DiskFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the file {@value #NAME} in a node's data directory, which caches the last
 * cluster state that the node has seen. It lets the node open its groups and find the metadata
 * group regardless of what the cluster file says. A node without it fetches the state from the
 * other nodes. The format is a 4-byte CRC32C of the body, followed by the body: the metadata
 * group's keys as a {@code RangeResponse}.
 */
public final class LayoutFile {
  public static final String NAME = "LAYOUT";

  private static final Logger LOG = LoggerFactory.getLogger(LayoutFile.class);
  private static final int MAX_BYTES = 64 << 20;

  private LayoutFile() {}

  /**
   * Reads the cached state, or returns empty if the file is missing or corrupt. May be called while
   * another process is using the directory.
   */
  public static Optional<ClusterState> read(Path directory) {
    Path file = directory.resolve(NAME);
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer content = ByteBuffer.wrap(in.readNBytes(MAX_BYTES));
      if (content.remaining() < Integer.BYTES
          || content.getInt() != DiskFiles.crc32c(content.duplicate())) {
        throw new IOException("it fails its checksum");
      }
      return ClusterState.of(MetaCopy.of(RangeResponse.parseFrom(content)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      LOG.warn("event=layout-file-ignored file={} why=\"{}\"", file, e.getMessage());
      return Optional.empty();
    }
  }

  /**
   * Returns the entries to store, which exclude undecided moves. Such a move may be committed after
   * the file is written. If the metadata group were then lost and restored from the file, it would
   * abort the move although the slots have changed owners. A decided move is stored, because its
   * remaining steps are safe to repeat at any time.
   */
  static SortedMap<String, MetaCopy.Entry> entriesOf(ClusterState state) {
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>(state.rawEntries().entries());
    state
        .slotMoves()
        .forEach((source, move) -> {
          if (move.getPhase() != MovePhase.MOVE_PHASE_COMMITTED
              && move.getPhase() != MovePhase.MOVE_PHASE_ABORTED) {
            entries.remove(StateKeys.SLOT_MOVES + source);
          }
        });
    return entries;
  }

  /** Replaces the file atomically and durably. */
  static void write(Disk disk, ClusterState state) throws IOException {
    byte[] body = new MetaCopy(state.revision(), entriesOf(state)).toProto().toByteArray();
    ByteBuffer content = ByteBuffer.allocate(Integer.BYTES + body.length);
    content.putInt(DiskFiles.crc32c(ByteBuffer.wrap(body))).put(body);
    DiskFiles.writeAtomically(disk, NAME, content.flip());
    disk.syncDirectory("");
  }
}
