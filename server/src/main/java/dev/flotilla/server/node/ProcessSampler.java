package dev.flotilla.server.node;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.health.v1.ProcessUsage;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Periodically samples the CPU and memory use of a node's process. Sampling runs on a timer,
 * because status requests are served on network threads, which must not read files.
 */
final class ProcessSampler {
  static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final LongSupplier cpuNanos;
  private final Supplier<OptionalLong> residentBytes;
  private final RouterEnvironment environment;

  private final PeriodicTask samplingTask;

  private volatile @Nullable ProcessUsage latest;

  /** Creates a sampler. {@code cpuNanos} supplies the cumulative CPU time, or -1 if unknown. */
  ProcessSampler(
      LongSupplier cpuNanos, Supplier<OptionalLong> residentBytes, RouterEnvironment environment) {
    this.cpuNanos = cpuNanos;
    this.residentBytes = residentBytes;
    this.environment = environment;
    this.samplingTask = environment.task("process-usage");
  }

  /** Starts the periodic sampling, which runs until the timer is closed. */
  void start() {
    long startNanos = environment.ticker().nanoTime();
    long startCpuNanos = cpuNanos.getAsLong();
    var _ =
        environment
            .timer()
            .after(
                INTERVAL_NANOS,
                () -> {
                  samplingTask.run(() -> sample(startNanos, startCpuNanos));
                  start();
                });
  }

  private void sample(long startNanos, long startCpuNanos) {
    ProcessUsage.Builder usage = ProcessUsage.newBuilder();
    if (startCpuNanos >= 0) {
      double elapsedNanos = (double) (environment.ticker().nanoTime() - startNanos);
      usage.setCpuCores((float) ((cpuNanos.getAsLong() - startCpuNanos) / elapsedNanos));
    }
    residentBytes.get().ifPresent(usage::setResidentBytes);
    latest = usage.build();
  }

  /** Returns the latest sample, or empty before the first. Any thread may call this method. */
  Optional<ProcessUsage> latest() {
    return Optional.ofNullable(latest);
  }
}
