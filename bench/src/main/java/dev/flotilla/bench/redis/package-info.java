/**
 * Measures the Redis port against its targets, and beside Valkey and Kvrocks.
 *
 * <p>Three groups run on three nodes, and warm up for 90 seconds. The loads of single commands use
 * 64 connections, unless they say otherwise. The parts are:
 *
 * <ul>
 *   <li>{@code set}, {@code get}, {@code http-set}, {@code http-get}: SET and GET, or form posts,
 *       on 100,000 keys with values of 128 bytes.
 *   <li>{@code get-pipeline}, {@code get-alone}: GET in pipelines of 16, or on one connection.
 *   <li>{@code get-uncached}: GET on a million keys, through a second balancer whose cache holds a
 *       tenth of them.
 *   <li>{@code get-stale}: GET at the port for stale reads, with 64 connections and with one.
 *   <li>{@code hset}: HSET of one field in 100,000 hashes.
 *   <li>{@code pipeline}: SET in pipelines of 16. The rate counts commands, and the latency is that
 *       of a pipeline.
 *   <li>{@code incr}, {@code lpush}, {@code incr-two}, {@code lpush-two}: INCR or LPUSH on one key,
 *       through one balancer or two.
 *   <li>{@code zadd}: ZADD gives one of a million members a random score.
 *   <li>{@code bullmq}: 32 producers and 32 workers pass empty jobs through one queue, with at most
 *       256 unfinished. They run in one process of Node, which may limit the rate.
 *   <li>{@code waking}: one RPUSH at a time to a worker that waits in BLPOP.
 *   <li>{@code failover}: SET on new keys while the leader is killed, beside Valkey without {@code
 *       WAITAOF}. It happens twice: by {@code kill -9} alone, and after both followers were paused
 *       for two seconds. Valkey's replica with the most data is promoted once it has read all that
 *       its socket held, and every acknowledged key is looked up. On one machine Valkey may lose
 *       nothing in the first case.
 *   <li>{@code aging}: five million elements of 64 bytes pass through a list that holds 50,000. Its
 *       pops are compared with a new list's, and the disk space with that before.
 *   <li>{@code sizes}: writes to a collection of ten million elements, against one of a million.
 *   <li>{@code blocked}: 1,000 clients wait in BLPOP, against the processor time without clients.
 * </ul>
 *
 * <p>Run each of the last three by itself, so that the others' data does not count for it.
 */
@NullMarked
package dev.flotilla.bench.redis;

import org.jspecify.annotations.NullMarked;
