package dev.flotilla.raft.replica;

import dev.flotilla.raft.ReplicaSpec;
import dev.flotilla.raft.apply.StateMachineHandle;
import dev.flotilla.raft.log.GroupLog;
import dev.flotilla.raft.request.InflightLimit;
import dev.flotilla.raft.snapshot.SnapshotStore;

/** The parts of a replica, opened from the disk and consistent with each other. */
public record RecoveredReplica(
    ReplicaSpec spec,
    ReplicaFolder folder,
    GroupLog log,
    SnapshotStore snapshots,
    StateMachineHandle stateMachine,
    InflightLimit.Share inflight) {}
