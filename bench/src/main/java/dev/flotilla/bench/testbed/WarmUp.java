package dev.flotilla.bench.testbed;

import dev.flotilla.bench.client.Reading;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * An adaptive JIT warm-up, which applies load to the servers until their C2 compiler threads are
 * nearly idle. A fixed duration would not do, because compilation takes several times as long on a
 * slow machine as on a fast one.
 *
 * @param compilerNanos supplies the cumulative CPU time of the servers' C2 compiler threads
 */
record WarmUp(LongSupplier compilerNanos) {
  /**
   * The interval over which compiler activity is measured. A warm-up shorter than this interval is
   * meant to prepare data or a client, not the servers' JIT, and is never extended.
   */
  private static final int SLICE_SECONDS = 12;

  private static final int MAX_EXTENSION_FACTOR = 3;
  private static final double QUIET_CORES = 0.2;

  /**
   * The result of a warm-up.
   *
   * @param compilerCores the average number of cores that the compilers used during the last
   *     interval
   */
  record Result(double seconds, double perSecond, double compilerCores) {}

  /**
   * Returns a warm-up that observes the given processes through {@code proc}, the path of {@code
   * /proc}.
   */
  static WarmUp of(Path proc, List<Long> pids) {
    return new WarmUp(() -> ThreadCpu.nanos(proc, pids, "C2 Compiler"));
  }

  /**
   * Runs the load for the given time, and for up to three times as long while the compilers are
   * busy. Each call of {@code load} returns a {@link Reading} with its duration and operations per
   * second.
   */
  Result run(int seconds, Reading.Generator load) throws IOException, InterruptedException {
    int slice = Math.min(seconds, SLICE_SECONDS);
    double total = seconds > slice ? load.run(seconds - slice).seconds() : 0;
    for (int planned = seconds; ; planned += slice) {
      long before = compilerNanos.getAsLong();
      Reading last = load.run(slice);
      double cores = (compilerNanos.getAsLong() - before) / 1e9 / last.seconds();
      total += last.seconds();
      if (slice < SLICE_SECONDS
          || cores <= QUIET_CORES
          || planned + slice > MAX_EXTENSION_FACTOR * seconds) {
        return new Result(total, last.perSecond(), cores);
      }
    }
  }
}
