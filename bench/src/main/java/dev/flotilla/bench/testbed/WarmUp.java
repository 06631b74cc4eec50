package dev.flotilla.bench.testbed;

import dev.flotilla.bench.client.Reading;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Puts load on servers until their JVMs have compiled the code for it. On a slow machine that takes
 * several times as long as on a fast one, so no fixed time suits both.
 *
 * @param compilerNanos the processor time that the servers' optimising compilers have used so far
 */
record WarmUp(LongSupplier compilerNanos) {
  /** Shorter loads prepare data or a client, and are not extended. */
  private static final int SLICE_SECONDS = 12;

  private static final int MAX_TIMES = 3;
  private static final double QUIET_CORES = 0.2;

  /**
   * @param compilerCores what the compilers used during the last slice
   */
  record Result(double seconds, double perSecond, double compilerCores) {}

  static WarmUp of(Path proc, List<Long> pids) {
    return new WarmUp(() -> ThreadCpu.nanos(proc, pids, "C2 Compiler"));
  }

  /** Runs for these seconds, and up to three times as long while the compilers are busy. */
  Result run(int seconds, Reading.Generator load) throws IOException, InterruptedException {
    int slice = Math.min(seconds, SLICE_SECONDS);
    double total = seconds > slice ? load.run(seconds - slice).seconds() : 0;
    for (int planned = seconds; ; planned += slice) {
      long before = compilerNanos.getAsLong();
      Reading last = load.run(slice);
      double cores = (compilerNanos.getAsLong() - before) / 1e9 / last.seconds();
      total += last.seconds();
      if (slice < SLICE_SECONDS || cores <= QUIET_CORES || planned + slice > MAX_TIMES * seconds) {
        return new Result(total, last.perSecond(), cores);
      }
    }
  }
}
