/**
 * Benchmarks of the Java client's job queue. The parts are:
 *
 * <ul>
 *   <li>{@code throughput}: 64 clients each store an order and enqueue its job in one transaction,
 *       while at most 1,000 jobs are unfinished. A worker with 64 threads completes each job in one
 *       transaction with a label. A final check verifies that there is one label for each order. In
 *       Flotilla, an order and its label share a hash tag.
 *   <li>{@code start}: the time from the call that enqueues a job until its handler starts, with
 *       one job every 20 ms.
 *   <li>{@code idle}: the CPU time of a cluster without load, alone and with eight worker
 *       processes. The time of the JIT compilers is shown apart.
 *   <li>{@code backlog}: how fast a new worker gets through 1,000 jobs, in a queue that has only
 *       those and in one with a backlog. The backlog is first delayed, then ready, and then has
 *       passed through the queue. The cluster has a single node.
 * </ul>
 *
 * <p>The first two parts compare three groups on three nodes with db-scheduler on PostgreSQL, whose
 * commits wait for the fsync of one standby. db-scheduler locks its jobs with {@code SKIP LOCKED},
 * fetches up to four per thread, and is told of each commit by a call within the process.
 * Flotilla's worker has its own client, and learns of a job from the cluster.
 */
@NullMarked
package dev.flotilla.bench.jobs;

import org.jspecify.annotations.NullMarked;
