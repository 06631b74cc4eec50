/**
 * The benchmark harness. A {@code Benchmark} has the common options, and runs its work once for
 * each Flotilla build under comparison. The work gets its systems from the build's {@code Testbed},
 * which starts and stops them, and passes them to a {@code TrialRunner}, which measures them one at
 * a time and stores the samples. With several builds, a {@code LockstepScheduler} interleaves them
 * round by round.
 *
 * <p>Systems that are not being measured are paused. Pausing causes elections in Flotilla, so each
 * group's former leader is restored afterwards. A trial (one measured run of one system) of up to
 * ten seconds begins with a short unmeasured load. When builds are compared, none uses an AOT
 * cache. A competing system's executable may also be in the {@code bin} directory of {@code
 * ~/.cache/flotilla/mongodb}, {@code valkey} or {@code kvrocks}.
 *
 * <p>The exit code is 78 if the machine lacks a program or a permission. Results that are not
 * published in the documentation go to {@code bench/target/results}.
 */
@NullMarked
package dev.flotilla.bench.testbed;

import org.jspecify.annotations.NullMarked;
