package dev.flotilla.mvcc;

import dev.flotilla.raft.fsm.AppliedPosition;

/**
 * The metrics of one replica of an etcd-style MVCC store.
 *
 * @param applied the last applied log entry
 * @param compactRevision the oldest revision that can be read
 * @param keyBytes the size of keys and values, without history and overhead
 * @param clockMillis the latest timestamp of any applied log entry
 */
public record MvccStats(
    AppliedPosition applied,
    long revision,
    long compactRevision,
    long keys,
    long keyBytes,
    long clockMillis) {}
