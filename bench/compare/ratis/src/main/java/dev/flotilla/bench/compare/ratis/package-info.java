/** Benchmark server and client for Apache Ratis, with a map as the state machine. */
package dev.flotilla.bench.compare.ratis;
