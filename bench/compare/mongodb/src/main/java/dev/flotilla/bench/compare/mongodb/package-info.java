/** Benchmark client for sharded MongoDB. */
package dev.flotilla.bench.compare.mongodb;
