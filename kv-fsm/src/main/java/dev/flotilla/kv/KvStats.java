package dev.flotilla.kv;

import dev.flotilla.raft.fsm.AppliedPosition;

/**
 * The metrics of one replica of a key-value group. The numbers of keys, locked keys and decisions
 * include slots that are being migrated to or from the group.
 *
 * @param keys the number of stored keys, including expired and flushed keys that await removal
 * @param unflushedKeys the same without the flushed keys, which is the number that users see
 * @param keyBytes the size of keys and values, without overhead
 * @param clockMillis the group's replicated clock: the latest timestamp of any applied log entry
 * @param epoch the version of the slot assignment, or 0 before the first assignment
 * @param decisions the number of stored commit decisions of two-phase commits
 * @param oldestLockMillis the time on the replicated clock at which the oldest lock in an owned
 *     slot was taken, or 0 if there is none
 * @param oldestOrdinaryLockMillis the same, without large transactions
 */
public record KvStats(
    AppliedPosition applied,
    long keys,
    long unflushedKeys,
    long keyBytes,
    long clockMillis,
    long epoch,
    int ownedSlots,
    int lockedKeys,
    int decisions,
    long oldestLockMillis,
    long oldestOrdinaryLockMillis) {}
