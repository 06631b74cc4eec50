package dev.flotilla.raft.recovery;

import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.SnapshotMeta;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.StateStorageException;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.log.LogDamagedException;
import dev.flotilla.raft.replica.ReplicaDirectory;
import dev.flotilla.raft.snapshot.SnapshotStore;
import dev.flotilla.raft.snapshot.SnapshotStore.StoredSnapshot;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens one group's state machine and reconciles it with the log.
 *
 * <p>A gap means that the log does not continue from the state machine's last applied entry. A
 * crash leaves only one kind: the log was reset to a snapshot that the state machine has not
 * installed. The snapshot is then installed again. Other gaps are closed from the log or from an
 * intact snapshot. If neither is possible, data is lost and the replica takes a new incarnation.
 * Its log then restarts at the state's position with an empty membership, and the leader sends the
 * rest.
 */
final class StateRecovery {
  private static final Logger log = LoggerFactory.getLogger(StateRecovery.class);

  private final ReplicaSpec spec;
  private final ReplicaDirectory directory;
  private final GroupLog groupLog;
  private final SnapshotStore snapshots;
  private final int nodeId;

  StateRecovery(
      ReplicaSpec spec,
      ReplicaDirectory directory,
      GroupLog groupLog,
      SnapshotStore snapshots,
      int nodeId) {
    this.spec = spec;
    this.directory = directory;
    this.groupLog = groupLog;
    this.snapshots = snapshots;
    this.nodeId = nodeId;
  }

  void reconcile(StateMachine machine) throws IOException {
    if (groupLog.base().index() > machine.applied().index()) {
      install(machine);
    }
    reconcile(machine.applied());
  }

  static StateMachine openMachine(ReplicaSpec spec, ReplicaDirectory directory) throws IOException {
    directory.prepare();
    try {
      return spec.stateMachine().open(directory.statePath());
    } catch (StateStorageException e) {
      if (!e.isDamage()) {
        throw e;
      }
      log.error("{}: its state is damaged", directory.name(), e);
      directory.quarantineState();
    }
    return spec.stateMachine().open(directory.statePath());
  }

  /**
   * Installs the newest intact snapshot that the log continues from, if any. A newer one may be
   * stored, if the node crashed after receiving it but before resetting the log to it.
   */
  private void install(StateMachine machine) throws IOException {
    for (StoredSnapshot snapshot : snapshots.newestFirst()) {
      if (!snapshots.verify(snapshot)) {
        snapshots.discard(snapshot);
      } else if (logContains(snapshot.base().index(), snapshot.base().term())) {
        install(machine, snapshot);
        return;
      }
    }
  }

  private void install(StateMachine machine, StoredSnapshot snapshot) {
    SnapshotMeta base = snapshot.base();
    log.info("{}: installing the snapshot at {} again", directory.name(), base.index());
    install(machine, snapshot.directory(), base, directory.name());
  }

  static void install(StateMachine machine, String checkpoint, SnapshotMeta base, String name) {
    machine.install(checkpoint);
    AppliedPosition applied = machine.applied();
    if (applied.index() != base.index() || applied.term() != base.term()) {
      throw new IllegalStateException(
          name + ": the snapshot at " + base.index() + " gave a state at " + applied);
    }
  }

  private boolean logContains(long index, long term) {
    SnapshotMeta base = groupLog.base();
    if (index < base.index() || index > groupLog.lastIndex()) {
      return false;
    }
    long found =
        index == base.index() ? base.term() : groupLog.read(index, index, 1).getFirst().term();
    return found == term;
  }

  private void reconcile(AppliedPosition applied) throws IOException {
    if (logContains(applied.index(), applied.term())) {
      return;
    }
    String gap =
        "its state is at %s of term %s and its log holds %s..%s"
            .formatted(
                applied.index(), applied.term(), groupLog.base().index() + 1, groupLog.lastIndex());
    // A fresh incarnation has neither voted nor acknowledged entries, and can be kept.
    if (!directory.hasFreshRejoinIdentity()) {
      if (spec.isOnlyMember(nodeId, groupLog.membershipAt(groupLog.lastIndex()))) {
        throw new LogDamagedException(
            directory.name() + ": " + gap + ", and the group has no other member");
      }
      directory.renewIncarnation(gap, applied.term());
    } else if (directory.hardState().term() < applied.term()) {
      directory.renewIncarnation(gap, applied.term());
    }
    log.warn("{}: log reset to index {}", directory.name(), applied.index());
    groupLog.resetTo(new SnapshotMeta(applied.index(), applied.term(), Membership.EMPTY));
    groupLog.setHardState(directory.hardState());
  }
}
