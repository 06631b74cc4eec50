/**
 * Multi-version concurrency control (MVCC): the state machine of an ordered key-value store with
 * history, like etcd's. The whole store is in one Raft group and has one revision counter.
 * Commands, queries and results are defined in {@code flotilla/mvcc/v1/mvcc.proto}.
 *
 * <h2>Records</h2>
 *
 * <pre>
 * key (two-byte prefix first)                value
 * 0x0010 clientHigh(8) clientLow(8)          client session  see {@link dev.flotilla.kv.state.Session}
 * 0x0020 lease(8)                            lease           ttl renewedAt indexedAt ended [owner [copiedEnd]]
 * 0x0030 lease(8) key                        key of a lease  empty
 * 0x0040 key                                 current value   revision offset createRevision version lease copy value…
 * 0x0050 key 0 0 revision(8) offset(4)       past value      as above; keyed by the change that replaced it
 * 0x0060 revision(8) offset(4)               event           put or delete, key
 * 0x0070 key                                 deferred delete revision offset of the delete
 * 0xFFFF 0x01                                store metadata  revisions, settings, term
 * </pre>
 *
 * A lease's {@code indexedAt} is its time in the expiry index, {@code ended} means that it has
 * expired or was revoked but still has keys, and its owner is the user who requested it.
 *
 * <p>An offset is the position of a change within its revision. A key's value at revision r is its
 * first past value that was replaced after r, or else the current value, provided that the value
 * was written at or before r. Current values are stored separately, so that the cost of reading the
 * newest state does not depend on the length of the history.
 *
 * <p><b>Cost of a command.</b> A put reads the current value, and writes the new value, an event
 * and the replaced value. A delete writes an event and moves the value to the history. Renewing a
 * lease writes one record. All commands of an apply batch share one write to the storage engine.
 *
 * <h2>Incremental work</h2>
 *
 * History is compacted by a command or automatically. Reads of compacted history fail immediately,
 * but its records are removed later. Each log entry removes at most a configured number of
 * compacted events, and expires leases until the same number of keys are deleted. While work
 * remains, the state machine has the leader propose further entries. All keys of a lease are
 * deleted in one revision, up to the limit on changes per revision ({@code maxChanges}); later
 * entries delete the rest. From feature level 3 on, a large delete leaves its values in place, and
 * later entries move them to the history ({@code DeferredDeletes}).
 *
 * <h2>Leases</h2>
 *
 * A lease expires when a log entry's timestamp passes its expiry time. A new term restarts every
 * TTL, because clients cannot renew without a leader. While leases exist, a new leader immediately
 * proposes a timestamped entry.
 *
 * <h2>Reads and watches</h2>
 *
 * Queries change nothing and need no log entry. With the read consistency {@code LINEARIZABLE}, the
 * leader answers them. With {@code STALE}, which is etcd's {@code serializable}, any replica
 * answers from a state that it has applied. A range or a transaction without writes is a query.
 * Large ranges are read in pages at one revision, from any replica that has reached it.
 *
 * <p>A watch is represented only by a position in the history. {@code ReadEvents} returns the
 * events starting at a revision and the position after them, from any replica. One reader serves
 * any number of watches: it reads each page once and dispatches the events to the matching watches.
 * A watch that resumes from a position sees every later event exactly once, in order, and each
 * revision as a whole.
 *
 * <p>To long-poll, an up-to-date reader sets {@code min_index} of its next request to the log index
 * of the last reply plus one. A replica responds once it has applied that entry.
 */
@NullMarked
package dev.flotilla.mvcc;

import org.jspecify.annotations.NullMarked;
