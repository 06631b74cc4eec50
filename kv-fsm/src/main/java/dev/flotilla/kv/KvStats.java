package dev.flotilla.kv;

import dev.flotilla.raft.fsm.AppliedPosition;

/**
 * Metrics of a state machine.
 *
 * @param keys stored keys, including expired ones that are not yet swept
 * @param keyBytes size of keys and values, without overhead
 * @param epoch of the slot table, 0 before the first assignment
 * @param lockedKeys like {@code keys} and {@code decisions}, it includes the copies that a move
 *     holds
 * @param oldestLockMillis the replicated clock when the oldest lock of an owned slot was taken; 0
 *     if there is none
 */
public record KvStats(
    AppliedPosition applied,
    long keys,
    long keyBytes,
    long clockMillis,
    long epoch,
    int ownedSlots,
    int lockedKeys,
    int decisions,
    long oldestLockMillis) {}
