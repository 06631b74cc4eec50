/**
 * Runs the jobs of all connections in batches, and commits each batch as one transaction.
 *
 * <p>{@link dev.flotilla.redis.lane.Lanes} queues jobs that share a key or a connection in one
 * lane. A batch of that lane then makes <i>attempts</i>:
 *
 * <ol>
 *   <li>{@code BatchReader} reads the keys that the jobs name, or takes {@code Guesses} for them.
 *   <li>{@code LaneRun} runs the jobs on those records, and buffers their writes. If a job needed a
 *       record that was not read, that is read, and the jobs run again.
 *   <li>{@code CommitPlan} makes one transaction of the writes, which checks that nothing that was
 *       read has changed. Only then do the replies count.
 * </ol>
 *
 * <p>Another attempt follows only a {@code Setback}, which certainly had no effect. After an
 * unknown outcome the jobs get an error that says so.
 *
 * <p>A batch has up to 256 jobs. After 64 rounds of reading, a script waits for each further record
 * instead of running again. After a failed check, the batch asks the leaders to keep younger
 * batches away from its keys. Batches run on the balancer's first event loop; scripts, and commands
 * that turn out to be large, move to other threads.
 *
 * <p>A group refuses a write under a full quota when it applies it, and cannot tell a batch's
 * commands apart. So after such a refusal {@code QuotaJudge} judges them one by one.
 */
@NullMarked
package dev.flotilla.redis.lane;

import org.jspecify.annotations.NullMarked;
