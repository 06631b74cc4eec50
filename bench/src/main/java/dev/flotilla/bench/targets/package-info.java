/**
 * {@code bench/run}: measures the project's targets for speed. Each {@code Part} takes its systems
 * from the {@code Testbed}, which starts and warms each only once, and gives them to {@code Turns},
 * which measures them one after the other and stores the samples.
 */
@NullMarked
package dev.flotilla.bench.targets;

import org.jspecify.annotations.NullMarked;
