package dev.flotilla.backup.recover;

import dev.flotilla.backup.replay.Replay;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.mvcc.MvccRestore;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link InitialState} of an etcd keyspace. Not used for the metadata group. {@code replayed}
 * is the replay of the group's newest log, or null if no log survives.
 */
record KeyspaceInitialState(@Nullable Replay replayed) implements InitialState {

  static KeyspaceInitialState of(GroupSpec group, @Nullable Replay replayed, boolean acceptEmpty) {
    if (replayed == null && !acceptEmpty) {
      throw new RecoveryRefused(
          "No copy is left of " + group.getName() + ".",
          "Name a backup with --archive, or let it start empty with --accept-empty-slots.");
    }
    return new KeyspaceInitialState(replayed);
  }

  @Override
  public List<String> warnings() {
    return List.of(
        replayed == null
            ? "All its keys and leases are lost, and it starts empty."
            : "Its history is compacted, and its leases get their full time to live again.");
  }

  @Override
  public long highestCounter() {
    return replayed == null ? 0 : MvccRestore.highestCounter(replayed.engine());
  }

  @Override
  public KvEngine build(AppliedPosition origin, List<Integer> initialVoters, KvEngine empty) {
    KvEngine engine = replayed == null ? empty : replayed.engine();
    // Restart the log position and the revision at the origin, and compact all earlier history.
    MvccRestore.rebase(engine, origin);
    return engine;
  }
}
