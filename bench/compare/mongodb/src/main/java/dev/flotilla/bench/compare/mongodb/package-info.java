/**
 * Benchmark client for sharded MongoDB. It has two shards of three members, with snapshot reads and
 * journaled majority writes.
 */
package dev.flotilla.bench.compare.mongodb;
