package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.Namespaces;
import dev.flotilla.system.faults.ExpiringKeys.End;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that keys expire on time despite the faults that stop a group's clock: no leader, no
 * running process, or a full disk.
 *
 * <p>The default run uses 200 keys and two faults. {@code -Dflotilla.expiry.seconds=120} uses 1,000
 * keys with TTLs of up to 120 seconds.
 */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class ExpiryIT {
  private static final int SECONDS = Integer.getInteger("flotilla.expiry.seconds", 12);
  private static final boolean IS_SHORT = System.getProperty("flotilla.expiry.seconds") == null;

  /**
   * The tolerance of "on time" in docs/concepts/guarantees.md: the clock skew (zero here) plus one
   * round trip.
   */
  private static final Duration ROUND_TRIP = Duration.ofMillis(100);

  private static final Path DIRECTORY =
      Path.of("target", "expiry", Long.toString(ProcessHandle.current().pid())).toAbsolutePath();

  private static List<FaultCase> faults(FaultedCluster cluster) {
    List<FaultCase> faults = new ArrayList<>();
    faults.add(new ProcessFaults.Pause());
    faults.add(new ProcessFaults.KillAll());
    if (IS_SHORT) {
      return faults;
    }
    faults.add(ProcessFaults.killLeader());
    FaultCase full = new DiskFaults.DiskFull();
    if (full.needs().stream().allMatch(need -> need.missing(cluster).isEmpty())) {
      faults.add(full);
    }
    return faults;
  }

  @Test
  void keysEndOnTimeWhateverHappensToTheirGroup(TestReporter figures) throws Exception {
    try (FaultedCluster cluster =
            FaultedCluster.start(
                DIRECTORY, 1, Namespaces.orLoopback(FaultedCluster.NODES_PER_GROUP));
        ExpiringKeys keys = new ExpiringKeys(cluster.balancerAddress())) {
      List<FaultCase> faults = faults(cluster);
      faults.forEach(fault -> fault.prepare(cluster));
      CompletableFuture<List<End>> ends =
          keys.begin(IS_SHORT ? 200 : 1_000, Duration.ofSeconds(5), Duration.ofSeconds(SECONDS));
      for (FaultCase fault : faults) {
        inject(cluster, fault, Duration.ofSeconds(IS_SHORT ? 3 : 10));
      }
      check(figures, ends.get());
      for (FaultCase fault : faults) {
        fault.leave(cluster);
      }
    }
    HostTools.run("rm", "-rf", DIRECTORY.toString());
  }

  private static void inject(FaultedCluster cluster, FaultCase fault, Duration duration)
      throws InterruptedException {
    try {
      fault.inject(cluster);
      TimeUnit.NANOSECONDS.sleep(duration.toNanos());
      fault.shown(cluster);
    } finally {
      fault.heal(cluster);
    }
    cluster.awaitHealthy();
  }

  private static void check(TestReporter figures, List<End> ends) throws IOException {
    End earliest = ends.stream().min(Comparator.comparing(End::absent)).orElseThrow();
    End latest = ends.stream().max(Comparator.comparing(End::present)).orElseThrow();
    figures.publishEntry(
        String.format(
            "%d keys; the first answer without a key came %d ms after its end at the earliest, the"
                + " last with one was asked for %d ms before it at the latest",
            ends.size(), earliest.absent().toMillis(), -latest.present().toMillis()));
    assertThat(earliest.absent()).as("%s", earliest).isGreaterThan(ROUND_TRIP.negated());
    assertThat(latest.present()).as("%s", latest).isLessThan(ROUND_TRIP);
  }
}
