/**
 * Optimistic concurrency control with group commit: runs commands in batches on copies of their
 * keys, and commits each batch in a transaction that validates its read set. Small batches may
 * share that transaction ({@code SharedCommit}).
 *
 * <p>A {@code Job} is one command or one MULTI. {@code Lanes} queues jobs that share a key or a
 * connection in one {@code Lane}, so they do not conflict, and a pipeline keeps its order. {@code
 * LaneScheduler} takes a {@code LaneBatch} from each free lane, and a {@code BatchProcessor} makes
 * attempts to commit it:
 *
 * <ol>
 *   <li>{@code BatchReader} fills the {@code ReadSet}, from the groups or from {@code
 *       SpeculativeReads}.
 *   <li>{@code LaneRun} runs the jobs in a {@code BatchWorkspace}, which buffers their writes. If a
 *       job needed a record that was not read, the record is read, and the jobs run again.
 *   <li>{@code CommitPlan} lists the writes and the checks, and {@code Committer} sends them.
 *       Replies leave only after the commit.
 * </ol>
 *
 * <p>An attempt is repeated only if it certainly had no effect. Unlike in the textbook, a batch
 * reserves its keys after a conflict ({@code KeyReservations}), so that a slow batch is not
 * starved.
 *
 * <p>A batch that takes long <i>stalls</i>: its lane goes on without it, except for the jobs that
 * depend on it. A single plain SET needs no lane at all ({@code DirectSets}).
 *
 * <p>A job that exceeds the limits of one transaction runs again as a {@code LargeJob}, which locks
 * its keys before it reads them ({@code LockingReader}), and commits in steps ({@code
 * LargeCommit}).
 *
 * <p>A {@code LaneRun} and the classes that it uses may run on any thread, one at a time. The
 * others are confined to the engine loop, unless they say otherwise.
 */
@NullMarked
package dev.flotilla.redis.lane;

import org.jspecify.annotations.NullMarked;
