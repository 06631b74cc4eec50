/** Benchmark server and client for RheaKV, the key-value store of SOFAJRaft. */
package dev.flotilla.bench.compare.rheakv;
