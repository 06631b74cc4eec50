/**
 * {@code bench/run} without a subcommand: measures the project's targets for speed. Each {@code
 * Part} takes its systems from the testbed, which starts and warms each only once.
 */
@NullMarked
package dev.flotilla.bench.targets;

import org.jspecify.annotations.NullMarked;
