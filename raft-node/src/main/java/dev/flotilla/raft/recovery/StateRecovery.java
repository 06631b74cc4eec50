package dev.flotilla.raft.recovery;

import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogDamagedException;
import dev.flotilla.raft.replica.ReplicaFolder;
import dev.flotilla.raft.snapshot.SnapshotStore;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens one group's state machine and reconciles it with the log.
 *
 * <p>A crash leaves one kind of gap: the log was reset to a snapshot that the state machine has not
 * installed. The snapshot is then installed again. Other gaps are closed from the log or from an
 * intact snapshot. If neither is possible, data is lost and the replica takes a new incarnation (a
 * new random id, under which it rejoins its group). Its log then restarts at the state's position
 * with an empty membership, and the leader sends the rest.
 */
final class StateRecovery {
  private static final Logger log = LoggerFactory.getLogger(StateRecovery.class);

  private final ReplicaSpec spec;
  private final ReplicaFolder folder;
  private final GroupLog stored;
  private final SnapshotStore snapshots;
  private final int node;

  StateRecovery(
      ReplicaSpec spec, ReplicaFolder folder, GroupLog stored, SnapshotStore snapshots, int node) {
    this.spec = spec;
    this.folder = folder;
    this.stored = stored;
    this.snapshots = snapshots;
    this.node = node;
  }

  void reconcile(StateMachine machine) throws IOException {
    if (stored.base().index() > machine.applied().index()) {
      install(machine);
    }
    reconcile(machine.applied());
  }

  static StateMachine openMachine(ReplicaSpec spec, ReplicaFolder folder) throws IOException {
    folder.prepare();
    try {
      return spec.stateMachine().open(folder.state());
    } catch (StateStorageException e) {
      if (!e.isDamage()) {
        throw e;
      }
      log.error("{}: its state is damaged", folder.name(), e);
      folder.quarantineState();
    }
    return spec.stateMachine().open(folder.state());
  }

  /**
   * Installs the newest intact snapshot that the log continues from, if any. A newer one may have
   * arrived without the log being reset to it.
   */
  private void install(StateMachine machine) throws IOException {
    for (StoredSnapshot snapshot : snapshots.newestFirst()) {
      if (!snapshots.verify(snapshot)) {
        snapshots.discard(snapshot);
      } else if (holds(snapshot.base().index(), snapshot.base().term())) {
        install(machine, snapshot);
        return;
      }
    }
  }

  private void install(StateMachine machine, StoredSnapshot snapshot) {
    SnapshotMeta base = snapshot.base();
    log.info("{}: installing the snapshot at {} again", folder.name(), base.index());
    install(machine, snapshot.directory(), base, folder.name());
  }

  static void install(StateMachine machine, String checkpoint, SnapshotMeta base, String name) {
    machine.install(checkpoint);
    AppliedPosition applied = machine.applied();
    if (applied.index() != base.index() || applied.term() != base.term()) {
      throw new IllegalStateException(
          name + ": the snapshot at " + base.index() + " gave a state at " + applied);
    }
  }

  private boolean holds(long index, long term) {
    SnapshotMeta base = stored.base();
    if (index < base.index() || index > stored.lastIndex()) {
      return false;
    }
    long found =
        index == base.index() ? base.term() : stored.read(index, index, 1).getFirst().term();
    return found == term;
  }

  private void reconcile(AppliedPosition applied) throws IOException {
    if (holds(applied.index(), applied.term())) {
      return;
    }
    String gap =
        "its state is at %s of term %s and its log holds %s..%s"
            .formatted(
                applied.index(), applied.term(), stored.base().index() + 1, stored.lastIndex());
    if (!folder.hasFreshRejoinIdentity()) {
      if (spec.isOnlyMember(node, stored.membershipAt(stored.lastIndex()))) {
        throw new LogDamagedException(
            folder.name() + ": " + gap + ", and the group has no other member");
      }
      folder.renewIncarnation(gap, applied.term());
    } else if (folder.hardState().term() < applied.term()) {
      folder.renewIncarnation(gap, applied.term());
    }
    log.warn("{}: log reset to index {}", folder.name(), applied.index());
    stored.resetTo(new SnapshotMeta(applied.index(), applied.term(), Membership.EMPTY));
    stored.setHardState(folder.hardState());
  }
}
