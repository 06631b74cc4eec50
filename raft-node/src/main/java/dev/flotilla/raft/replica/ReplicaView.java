package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Entry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A view of one replica, for invariant checks between two iterations of the node's event loop.
 * Valid until the next iteration, because entries are read from the replica itself.
 *
 * @param failure why the replica stopped; null while it runs
 */
public record ReplicaView(CoreStatus status, @Nullable String failure, Log log) {

  /** The replica's log, including entries that are not durable yet. */
  @FunctionalInterface
  public interface Log {
    /** Returns the entries {@code from..to}, inclusive, which must not have been compacted. */
    List<Entry> entries(long from, long to);
  }
}
