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
 * The file {@value #NAME} in a node's folder: the last state of the cluster that the node has seen,
 * without undecided moves. With it the node opens its groups and finds {@code meta} whatever the
 * cluster file says. It is a copy: a node without it learns the state from the other nodes.
 *
 * <p>Format: CRC32C of the rest (4 bytes), then the keys of {@code meta} as a {@code
 * RangeResponse}.
 */
public final class LayoutFile {
  static final String NAME = "LAYOUT";

  private static final Logger LOG = LoggerFactory.getLogger(LayoutFile.class);
  private static final int MAX_BYTES = 64 << 20;

  private LayoutFile() {}

  /** Empty when the folder has no such file, or a damaged one. Needs no lock. */
  public static Optional<ClusterState> read(Path folder) {
    Path file = folder.resolve(NAME);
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
   * The state that the file would hold. The steps of a decided move may be repeated at any time. An
   * undecided one is left out: a {@code meta} that is restored from the file would abort it,
   * although the lost one may have committed it.
   */
  static SortedMap<String, MetaCopy.Entry> entriesOf(ClusterState state) {
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>(state.copy().entries());
    state
        .moves()
        .forEach((source, move) -> {
          if (move.getPhase() != MovePhase.MOVE_PHASE_COMMITTED
              && move.getPhase() != MovePhase.MOVE_PHASE_ABORTED) {
            entries.remove(StateKeys.MOVES + source);
          }
        });
    return entries;
  }

  /** Durable on return; a crash leaves the old file or the new one. */
  static void write(Disk disk, ClusterState state) throws IOException {
    byte[] body = new MetaCopy(state.revision(), entriesOf(state)).toProto().toByteArray();
    ByteBuffer content = ByteBuffer.allocate(Integer.BYTES + body.length);
    content.putInt(DiskFiles.crc32c(ByteBuffer.wrap(body))).put(body);
    DiskFiles.writeAtomically(disk, NAME, content.flip());
    disk.syncDirectory("");
  }
}
