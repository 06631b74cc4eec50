/**
 * The job queue's keys and the decisions of its workers, without threads, clocks or sockets.
 *
 * <p>A job is one key below {@code jobs/NAME/}. Each change of its state is one transaction, which
 * deletes the key if its revision is unchanged, and puts the next ({@code Transitions}). That
 * condition alone makes a job's effects happen once. Clocks, watches and locks only decide when a
 * job runs.
 *
 * <pre>
 * ready/{NAME.P}/TIME-ID       may run now
 * delayed/{NAME.P}/DUE-ID      is scheduled, or waits for a retry
 * running/{NAME.P}/WORKER/ID   is claimed
 * dead/{NAME.P}/ID             has no attempts left
 * unique/KEY                   a job with this key waits or runs
 * workers/WORKER               the worker's lock, with its host and process id
 * </pre>
 *
 * <p>A job stays in one of 64 partitions {@code P}. Each is a hash tag, so a change of state needs
 * one group, and a group that is down stops only its own partitions. Each partition has a preferred
 * worker, by rank in {@code workers/} ({@code WorkerMembership}).
 *
 * <p>A {@code QueueWorker} watches the queue's key names, and also lists them periodically in case
 * the watch is stuck. Its {@code Claimer} takes ready jobs, its {@code Promoter} makes delayed jobs
 * ready, and its {@code Rescuer} returns the jobs that nobody runs. {@code Attempts} follows each
 * claimed job until its result is stored. All of them run on one event loop.
 *
 * <p>Each renewal of a lock is a write that wakes the watches of all workers. So a worker that has
 * had no job and no failure for the time of a lease becomes idle: its lock lasts six times as long,
 * and it lists the keys six times less often. Before it claims a job, it shortens the lock again.
 *
 * <p>A busy worker behind a backlog ends its watch, until it has a free thread and knows no job.
 *
 * <p>A crash does not show which job has caused it. So a job that has been rescued twice runs alone
 * in its worker, and only then does a crash count as an attempt. A process runs one such job at a
 * time ({@code SuspectSlot}).
 */
@NullMarked
package dev.flotilla.client.queue;

import org.jspecify.annotations.NullMarked;
