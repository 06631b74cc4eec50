/**
 * Throughput and latency benchmarks for the project's performance targets, which {@code bench/run}
 * runs if it has no subcommand. Each part of the benchmark gets its systems from a shared {@code
 * Testbed}, which starts and warms up each system only once.
 *
 * <p>Java servers first get about a minute of load, and more for each protocol. The warm-up is
 * extended, to at most three times its length, until their C2 compilers use less than a fifth of a
 * core. The parts share one Flotilla cluster, so in later parts that cluster has run for longer
 * than the competing systems. With fewer than four cores Flotilla's JVMs inline less, which
 * shortens the warm-up and makes warm code slightly slower; {@code
 * FLOTILLA_JAVA_OPTS=-XX:InlineSmallCode=2500} undoes that. The servers of one competitor,
 * SOFAJRaft's key-value store RheaKV, have a heap of 512 MiB.
 */
@NullMarked
package dev.flotilla.bench.targets;

import org.jspecify.annotations.NullMarked;
