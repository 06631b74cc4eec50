/**
 * Benchmark server and client for RheaKV, the key-value store of SOFAJRaft. Its three servers sync
 * the log but not the store, and reads are {@code ReadOnlySafe}.
 */
package dev.flotilla.bench.compare.rheakv;
