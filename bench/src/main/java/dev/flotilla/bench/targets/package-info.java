/**
 * {@code bench/run} without a subcommand: measures the project's targets for speed. Each {@code
 * Part} takes its systems from the testbed, which starts and warms each only once.
 *
 * <p>Servers in Java get about a minute of load first, and more for each protocol. That goes on, up
 * to three times as long, until their optimising compilers use less than a fifth of a core. The
 * parts share one cluster of Flotilla, so in the later ones it has run for longer than its rivals.
 * With fewer than four cores its JVMs inline less, which shortens the warm-up and makes warm code a
 * little slower; {@code FLOTILLA_JAVA_OPTS=-XX:InlineSmallCode=2500} undoes that. RheaKV's servers
 * have a heap of 512 MiB.
 */
@NullMarked
package dev.flotilla.bench.targets;

import org.jspecify.annotations.NullMarked;
