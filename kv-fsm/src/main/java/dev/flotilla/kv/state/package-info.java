/**
 * Building blocks for replicated state machines on top of a {@link
 * dev.flotilla.kv.engine.KvEngine}: an incremental state digest, a clock driven by log entry
 * timestamps, client sessions that deduplicate retries, and expiry. Each state machine defines its
 * own records.
 *
 * <h2>Memory</h2>
 *
 * <b>Every entry that a leader accepts must apply within the smallest heap.</b> A committed entry
 * cannot be refused, so one that exhausts the heap ends all replicas at every start. The size of an
 * entry bounds nothing, because a small command can read, change or return much. These do:
 *
 * <ul>
 *   <li><b>Changes</b> spill to the disk beyond a thread's share of the heap, and are still
 *       committed atomically ({@link dev.flotilla.kv.state.WriteBatch}).
 *   <li><b>A list of keys or records</b> ends after {@link
 *       dev.flotilla.kv.state.ReplicatedState#STEP_BYTES}, keys included, because a key may be as
 *       large as a value. A query then returns a page. A command or a sweep goes on with the next
 *       list ({@link dev.flotilla.kv.state.ReplicatedState#scanInSteps}).
 *   <li><b>One result</b> has a replicated limit, beyond which its command is refused. <b>All
 *       results</b> of a batch are limited to what the node could send. The others are dropped, and
 *       their clients retry.
 *   <li><b>Large commands</b> of different groups take turns, one for every 96 MiB of heap.
 *   <li><b>Sessions</b> keep a mebibyte of results or the newest one, and are staged after every
 *       few mebibytes ({@link dev.flotilla.kv.state.SessionTable}).
 *   <li><b>What stays in memory</b>, such as a lock, has its own copy of a key. A parsed command
 *       shares its bytes with its fields, so any field would keep all of it alive. A leader
 *       proposes no more locks while those of the node's groups take a sixteenth of its heap.
 * </ul>
 *
 * <p>Only the limit of one result may affect the state. The others differ between replicas and
 * releases, so they need no feature level, and old logs replay to the same hash.
 */
@NullMarked
package dev.flotilla.kv.state;

import org.jspecify.annotations.NullMarked;
