/**
 * Redis protocol benchmarks, which compare Flotilla's Redis port with its performance targets and
 * with Valkey and Kvrocks.
 *
 * <p>Three groups run on three nodes, and warm up for 90 seconds. Single-command workloads use 64
 * connections unless stated otherwise. The benchmark's parts are:
 *
 * <ul>
 *   <li>{@code set}, {@code get}, {@code http-set}, {@code http-get}: SET and GET, or the
 *       equivalent HTTP form posts, on 100,000 keys with values of 128 bytes.
 *   <li>{@code get-pipeline}, {@code get-alone}: GET in pipelines of 16, or on one connection.
 *   <li>{@code get-uncached}: GET on a million keys, through a second balancer whose cache holds a
 *       tenth of them.
 *   <li>{@code get-stale}: GET on the port that allows stale reads, with 64 connections and with
 *       one.
 *   <li>{@code set-ex}: SET of 100,000 keys that expire after an hour.
 *   <li>{@code hset}: HSET of one field in 100,000 hashes.
 *   <li>{@code pipeline}: SET in pipelines of 16. Throughput counts commands, and latency is per
 *       pipeline.
 *   <li>{@code incr}, {@code lpush}, {@code incr-two}, {@code lpush-two}: INCR or LPUSH on one key,
 *       through one balancer or two.
 *   <li>{@code zadd}: ZADD gives one of a million members a random score.
 *   <li>{@code bullmq}: 32 producers and 32 workers pass empty jobs through one queue, with at most
 *       256 unfinished. They run in one Node.js process, which may be the bottleneck.
 *   <li>{@code waking}: one RPUSH at a time to a worker that is blocked in BLPOP.
 *   <li>{@code failover}: SET on new keys while the leader is killed, compared with Valkey without
 *       {@code WAITAOF}. There are two cases: a plain {@code kill -9}, and a kill after both
 *       followers were paused for two seconds. Valkey's most up-to-date replica is promoted once it
 *       has drained its socket, and then every acknowledged key is looked up. On a single machine
 *       Valkey may lose nothing in the first case.
 *   <li>{@code aging}: five million elements of 64 bytes pass through a list that holds 50,000. The
 *       list's pop latency is then compared with that of a new list, and the disk usage with its
 *       initial value.
 *   <li>{@code sizes}: writes to a collection of ten million elements, compared with a collection
 *       of one million.
 *   <li>{@code blocked}: the CPU usage while 1,000 clients are blocked in BLPOP, compared with no
 *       clients.
 * </ul>
 *
 * <p>Run each of the last three parts separately, so that data from other parts does not affect the
 * result. {@link dev.flotilla.bench.redis.ScaleBenchmark} has clusters and loads of its own.
 */
@NullMarked
package dev.flotilla.bench.redis;

import org.jspecify.annotations.NullMarked;
