package dev.flotilla.bench.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.function.Supplier;

/**
 * The cumulative resource usage of one or more processes, as reported by Linux.
 *
 * @param writtenBytes the bytes written to disk, including both the WAL and the storage engine
 * @param peakBytes the peak resident memory of any single process
 */
public record ProcessUsage(long cpuNanos, long writtenBytes, long peakBytes) {
  public static final ProcessUsage NONE = new ProcessUsage(0, 0, 0);

  private static final long QUIET_MILLIS = 200;
  private static final double QUIET_CORES = 0.2;

  /**
   * Returns the total usage of the processes. A process that has exited counts as {@link #NONE}.
   */
  public static ProcessUsage of(Collection<Long> pids) {
    return pids.stream().map(ProcessUsage::of).reduce(NONE, ProcessUsage::plus);
  }

  public static ProcessUsage of(long pid) {
    return new ProcessUsage(
        ProcessHandle.of(pid)
            .flatMap(process -> process.info().totalCpuDuration())
            .orElse(Duration.ZERO)
            .toNanos(),
        field(pid, "io", "write_bytes:"),
        field(pid, "status", "VmHWM:") << 10);
  }

  /**
   * Waits until the processes are nearly idle, meaning that their background work has finished, or
   * until the timeout.
   */
  public static void awaitQuiet(Supplier<ProcessUsage> usage, Duration timeout)
      throws InterruptedException {
    for (long waited = 0; waited < timeout.toMillis(); waited += QUIET_MILLIS) {
      long before = usage.get().cpuNanos;
      Thread.sleep(QUIET_MILLIS);
      if (usage.get().cpuNanos - before <= QUIET_CORES * QUIET_MILLIS * 1e6) {
        return;
      }
    }
  }

  public ProcessUsage plus(ProcessUsage other) {
    return new ProcessUsage(
        cpuNanos + other.cpuNanos,
        writtenBytes + other.writtenBytes,
        Math.max(peakBytes, other.peakBytes));
  }

  /**
   * Returns the usage since an earlier reading. The peak memory still covers the whole lifetime.
   */
  public ProcessUsage since(ProcessUsage earlier) {
    return new ProcessUsage(
        cpuNanos - earlier.cpuNanos, writtenBytes - earlier.writtenBytes, peakBytes);
  }

  private static long field(long pid, String file, String name) {
    try {
      return Files.readAllLines(Path.of("/proc/" + pid, file)).stream()
          .filter(line -> line.startsWith(name))
          .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
          .sum();
    } catch (IOException e) {
      return 0; // The process has exited.
    }
  }
}
