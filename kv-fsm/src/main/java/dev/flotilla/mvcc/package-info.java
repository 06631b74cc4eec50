/**
 * The state machine of one ordered keyspace with history, like etcd's. The whole keyspace lives in
 * one Raft group and has one revision counter. Commands, queries and results are defined in {@code
 * flotilla/mvcc/v1/mvcc.proto}.
 *
 * <h2>Records</h2>
 *
 * <pre>
 * key (the first two bytes are the area)     value
 * 0x0010 clientHigh(8) clientLow(8)          session         see {@link dev.flotilla.kv.state.Session}
 * 0x0020 lease(8)                            lease           ttl renewedAt indexedAt over [owner]
 * 0x0030 lease(8) key                        key of a lease  empty
 * 0x0040 key                                 current value   revision offset createRevision version lease value…
 * 0x0050 key 0 0 revision(8) offset(4)       past value      the same; under the change that replaced it
 * 0x0060 revision(8) offset(4)               event           put or delete, key
 * 0x0070 key                                 deferred move   revision offset of the delete
 * 0xFFFF 0x01                                store           revisions, settings, term
 * </pre>
 *
 * A key's value at revision r is its first past value under a revision above r, or else the current
 * one, provided it was written at r or before. Current values are stored separately, so that reads
 * of the newest state cost the same however long the history is.
 *
 * <p><b>Cost of a command.</b> A put reads the current value and writes it, its event and the value
 * it replaced. A delete writes an event and moves the value. Renewing a lease writes one record.
 * All commands of an apply share one write of the engine.
 *
 * <h2>Incremental work</h2>
 *
 * History is compacted by a command or automatically. Reads of compacted history fail at once; its
 * records are removed later. Each log entry removes at most {@code step} events of compacted
 * history and expires leases until as many keys are deleted. While work remains, the state machine
 * asks for further entries. All keys of a lease are deleted in one revision, up to {@code
 * maxChanges} keys; later entries delete the rest. From level 3 on, a large delete leaves its
 * values in place, and later entries move them to the history ({@code DeferredMoves}).
 *
 * <h2>Leases</h2>
 *
 * A lease expires when an entry's timestamp passes its expiry time. A new term restarts every TTL,
 * because clients cannot renew without a leader. While leases exist, a new leader stamps an entry
 * at once.
 *
 * <h2>Reads and watches</h2>
 *
 * Queries change nothing and need no log entry. With the read consistency {@code LINEARIZABLE} the
 * leader answers them, with {@code STALE} any replica from one state that it has applied, which is
 * etcd's {@code serializable}. A range or a transaction without writes is a query. Large ranges are
 * read in pages at one revision, from any replica that has reached it.
 *
 * <p>A watch is a position in the history. {@code ReadEvents} returns the events from a revision on
 * and the position after them, from any replica. One reader serves any number of watches: it reads
 * each page once and dispatches the events to matching watches. A watch that resumes from a
 * position sees everything after it exactly once, in order, and each revision as a whole.
 *
 * <p>To long-poll, an up-to-date reader sets {@code min_index} of its next request one above the
 * index of the last reply. A replica answers when it has applied that entry.
 */
@NullMarked
package dev.flotilla.mvcc;

import org.jspecify.annotations.NullMarked;
