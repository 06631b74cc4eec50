package dev.flotilla.raft.replica;

import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.apply.StateMachineHandle;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.request.InflightLimit;
import dev.flotilla.raft.snapshot.SnapshotStore;

/**
 * The components of a replica after recovery has opened them from disk and made them consistent
 * with each other.
 */
public record RecoveredReplica(
    ReplicaSpec spec,
    ReplicaDirectory directory,
    GroupLog log,
    SnapshotStore snapshots,
    StateMachineHandle stateMachine,
    InflightLimit.Share inflight) {}
