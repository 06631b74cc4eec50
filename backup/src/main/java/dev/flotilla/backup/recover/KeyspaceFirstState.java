package dev.flotilla.backup.recover;

import dev.flotilla.backup.replay.Replay;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.mvcc.MvccRestore;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the state from which a keyspace (an MVCC group that serves etcd's API) restarts after a
 * recovery from quorum loss. Not used for the metadata group.
 *
 * @param own the replay of the group's newest log, or null if no log survives
 */
record KeyspaceFirstState(@Nullable Replay own) implements FirstState {

  static KeyspaceFirstState of(GroupSpec group, @Nullable Replay own, boolean acceptEmpty) {
    if (own == null && !acceptEmpty) {
      throw new RecoveryRefused(
          "No copy is left of " + group.getName() + ".",
          "Name a backup with --archive, or let it start empty with --accept-empty-slots.");
    }
    return new KeyspaceFirstState(own);
  }

  @Override
  public List<String> notes() {
    return List.of(
        own == null
            ? "All its keys and leases are lost, and it starts empty."
            : "Its history is compacted, and its leases get their full time to live again.");
  }

  @Override
  public long highestNumber() {
    return own == null ? 0 : MvccRestore.highestNumber(own.engine());
  }

  @Override
  public KvEngine build(AppliedPosition origin, List<Integer> founders, KvEngine empty) {
    KvEngine engine = own == null ? empty : own.engine();
    MvccRestore.rebase(engine, origin);
    return engine;
  }
}
