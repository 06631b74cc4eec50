package dev.flotilla.system.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.system.memory.SizedCluster.Port;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs every kind of heavy client at once against a balancer with full caches. {@code
 * -Dflotilla.memory.seconds=600} sets the duration, and {@code -Dflotilla.memory.only=512MiB}
 * selects one size.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class MixedLoadIT {
  private static final Duration LOAD =
      Duration.ofSeconds(Integer.getInteger("flotilla.memory.seconds", 40));

  /** How long the load may go on until each kind of client has succeeded. */
  private static final Duration OVERTIME = Duration.ofSeconds(60);

  private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(30);
  private static final String ACCOUNT = "flotilla_balancer_memory_account_bytes";
  private static final String ACCOUNT_LIMIT = "flotilla_balancer_memory_account_limit_bytes";
  private static final Pattern CLIENT_COUNTS =
      Pattern.compile(
          "(connected_clients|blocked_clients|total_blocking_keys|pubsub_channels"
              + "|tracking_clients|tracking_total_prefixes):(\\d+)");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @ParameterizedTest(name = "{0}MiB")
  @ValueSource(ints = {512, 1_024})
  void theBalancerServesABystanderAndReleasesEverything(
      int mebibytes, TestInfo test, TestReporter figures) throws Exception {
    SizedCluster.assumeSelected(test);
    try (SizedCluster cluster = SizedCluster.start(temp, mebibytes)) {
      Map<String, Long> atStart = held(cluster);
      MixedLoad load = new MixedLoad(cluster);
      HeavyClients heavy = new HeavyClients(cluster);
      Bystander bystander;
      try (CacheFiller caches = new CacheFiller(cluster);
          FlotillaClient java = cluster.javaClient()) {
        caches.fill();
        figures.publishEntry("before the load: " + cluster.metrics(ACCOUNT));
        bystander = new Bystander(cluster);
        try (bystander;
            heavy) {
          load.start(heavy, java);
          awaitEndOfLoad(cluster, heavy);
        }
      }
      figures.publishEntry(heavy.figures() + bystander.figures());

      cluster.assertBalancerSurvived();
      figures.publishEntry("peak RSS: " + cluster.peakResidentMebibytes() + " MiB");
      assertAll(
          () -> assertThat(bystander.errors()).as("the bystander's errors").isEmpty(),
          () -> assertThat(heavy.errors()).as("the heavy clients' errors").isEmpty(),
          () -> assertThat(heavy.kindsWithoutSuccess()).as("kinds without success").isEmpty(),
          () -> eventually(() -> assertReleased(cluster, atStart)),
          cluster::assertBalancerSurvived,
          () -> eventually(() -> assertOnlyCachesHoldMemory(cluster)),
          () -> assertAccountsHaveGauges(cluster));
    }
  }

  private static void awaitEndOfLoad(SizedCluster cluster, HeavyClients heavy) {
    long start = System.nanoTime();
    Awaitility.await()
        .forever()
        .until(() -> {
          Duration duration = heavy.kindsWithoutSuccess().isEmpty() ? LOAD : LOAD.plus(OVERTIME);
          return !cluster.balancer().isAlive() || System.nanoTime() - start > duration.toNanos();
        });
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(RELEASE_TIMEOUT).untilAsserted(assertion);
  }

  /** Returns the counts of everything that the balancer holds for clients. */
  private static Map<String, Long> held(SizedCluster cluster) throws IOException {
    Map<String, Long> counts = new TreeMap<>(cluster.metrics("flotilla_balancer_waiting"));
    counts.putAll(cluster.metrics("flotilla_balancer_in_flight"));
    try (RespSocket socket = cluster.connect(Port.REDIS)) {
      CLIENT_COUNTS
          .matcher(socket.call("INFO clients stats"))
          .results()
          .forEach(field -> counts.put(field.group(1), Long.valueOf(field.group(2))));
      counts.put("socket descriptors", (long) cluster.socketDescriptors());
    }
    return counts;
  }

  private static void assertReleased(SizedCluster cluster, Map<String, Long> atStart)
      throws IOException {
    Map<String, Long> left = held(cluster);
    left.entrySet().removeIf(count -> count.getValue().equals(atStart.get(count.getKey())));
    assertThat(left).as("counts that differ from their start, %s", atStart).isEmpty();
  }

  private static void assertOnlyCachesHoldMemory(SizedCluster cluster) {
    Map<String, Long> accounts = new TreeMap<>(cluster.metrics(ACCOUNT));
    // The request for the metrics is itself in flight.
    accounts.replaceAll(
        (name, bytes) -> name.contains("\"operations\"") ? bytes - Permit.QUERY_BYTES : bytes);
    assertThat(accounts.entrySet())
        .filteredOn(account -> !account.getKey().contains("_cache\"") && account.getValue() != 0)
        .as("accounts that are not empty")
        .isEmpty();
  }

  private static void assertAccountsHaveGauges(SizedCluster cluster) {
    assertThat(cluster.metrics(ACCOUNT).keySet())
        .as(ACCOUNT)
        .anyMatch(series -> series.contains("_cache\""))
        .anyMatch(series -> !series.contains("_cache\""))
        .map(series -> series.replace(ACCOUNT, ACCOUNT_LIMIT))
        .isSubsetOf(cluster.metrics(ACCOUNT_LIMIT).keySet());
  }
}
