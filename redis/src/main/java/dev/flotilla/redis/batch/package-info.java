/**
 * Executes batches of {@linkplain dev.flotilla.redis.job.Job jobs}, using optimistic concurrency
 * control with group commit. The jobs run on copies of their keys, and each batch commits in a
 * transaction that validates its read set. Small batches may share that transaction ({@code
 * SharedCommit}).
 *
 * <p>The {@linkplain dev.flotilla.redis.lane lanes} supply a {@code JobBatch}, and a {@code
 * BatchProcessor} attempts to commit it:
 *
 * <ol>
 *   <li>{@code BatchReader} fills the {@code ReadSet} from the Raft groups, or from possibly stale
 *       cached records ({@code SpeculativeReads}).
 *   <li>{@code BatchRun} runs the jobs in a {@code BatchWorkspace}, which buffers their writes. If
 *       a job needed a record that was not loaded, the record is read and the jobs run again.
 *   <li>{@code CommitPlan} lists the writes and the revision checks, and {@code Committer} sends
 *       them. Replies are sent only after the commit.
 * </ol>
 *
 * <p>An attempt is retried only if it certainly had no effect. Unlike in the textbook algorithm, a
 * batch reserves its keys at their leaders after a conflict ({@code KeyReservations}), so that a
 * slow batch is not starved.
 *
 * <p>A job that exceeds the limits of one transaction runs again as a {@code LargeJob} under
 * two-phase locking: it locks its keys before reading them ({@code LockingReader}), and commits in
 * several steps ({@code LargeCommit}).
 *
 * <p>A {@code BatchRun} and the objects it uses may run on any thread, but on only one at a time.
 * Unless documented otherwise, all other classes are confined to the {@linkplain
 * dev.flotilla.redis.engine engine loop}.
 */
@NullMarked
package dev.flotilla.redis.batch;

import org.jspecify.annotations.NullMarked;
