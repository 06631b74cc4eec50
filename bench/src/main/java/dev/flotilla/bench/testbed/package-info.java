/**
 * What all benchmarks share. A {@code Benchmark} has the common options, and runs its work once for
 * each build. The work takes its systems from the build's {@code Testbed}, which starts and ends
 * them, and gives them to {@code Turns}, which measures them one after the other and stores the
 * samples. If there are two builds, a {@code Baton} lets them alternate round by round.
 *
 * <p>Pausing causes elections in Flotilla, so each group then gets its former leader back. A turn
 * of up to ten seconds begins with a short load that is not measured. Neither of two builds uses
 * start caches. A rival's program may also lie in {@code bin} below {@code
 * ~/.cache/flotilla/mongodb}, {@code valkey} or {@code kvrocks}.
 *
 * <p>The exit code is 78 if the machine lacks a program or a permission. Results that are not for
 * the manual go to {@code bench/target/results}.
 */
@NullMarked
package dev.flotilla.bench.testbed;

import org.jspecify.annotations.NullMarked;
