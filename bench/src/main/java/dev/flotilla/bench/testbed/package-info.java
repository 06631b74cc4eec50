/**
 * What all benchmarks share. A {@code Benchmark} has the common options, and runs its work once for
 * each build. The work takes its systems from the build's {@code Testbed}, which starts and ends
 * them, and gives them to {@code Turns}, which measures them one after the other and stores the
 * samples. If there are two builds, a {@code Baton} lets them alternate round by round.
 */
@NullMarked
package dev.flotilla.bench.testbed;

import org.jspecify.annotations.NullMarked;
