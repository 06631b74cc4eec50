package dev.flotilla.system.distance;

import static dev.flotilla.system.cluster.Sites.CENTRAL;
import static dev.flotilla.system.cluster.Sites.EAST;
import static dev.flotilla.system.cluster.Sites.WEST;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.SiteCluster;
import dev.flotilla.system.cluster.Sites;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a {@link SiteLoad} in three sites with the default timings, while slots move and the first
 * site is partitioned and later destroyed. {@code -Dflotilla.sites.minutes=10} extends the
 * fault-free phase.
 */
@Timeout(value = 60, unit = TimeUnit.MINUTES)
final class ThreeSitesIT {
  private static final Duration QUIET =
      Duration.ofMinutes(Long.getLong("flotilla.sites.minutes", 0));

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @Test
  void distanceIsNoFaultAndALostSiteLosesNothing(TestReporter figures) throws Exception {
    try (Sites sites = Sites.three();
        SiteCluster cluster =
            SiteCluster.start(
                SiteCluster.describe(temp, sites, EAST, CENTRAL, WEST)
                    .group("g1", "n1, n2, n3")
                    .group("g2", "n1, n2, n3")
                    // By default, leaders take a minute to move to the preferred site, and another
                    // to return.
                    .with("placement: {min-uptime: 5s}"));
        SiteLoad load = new SiteLoad(cluster)) {
      SiteWatch watch = new SiteWatch(cluster);
      cluster.run("placement", "set", "sites=east,central,west");
      watch.awaitLeadersIn(EAST);
      load.awaitProgress(EAST, CENTRAL, WEST);
      figures.publishEntry("quiet", withoutAFault(cluster, load));

      cluster.run("groups", "add", "g3");
      watch.awaitLeadersIn(EAST);
      load.awaitProgress(EAST, CENTRAL, WEST);
      double aborted =
          cluster.ids().stream()
              .mapToDouble(
                  id -> watch.metric(cluster.httpAddress(id), "flotilla_move_failed_total"))
              .sum();
      figures.publishEntry(
          "move",
          "slots have moved, with %.0f aborted attempts; errors so far: %s"
              .formatted(aborted, load.faults()));

      sites.cut(EAST);
      load.awaitProgress(CENTRAL, WEST);
      sites.heal(EAST);
      watch.awaitLeadersIn(EAST);
      load.awaitProgress(EAST, CENTRAL, WEST);

      cluster.destroy(EAST);
      load.awaitProgress(CENTRAL, WEST);
      figures.publishEntry("history", load.finish(WEST));
    }
  }

  private static String withoutAFault(SiteCluster cluster, SiteLoad load) {
    SiteWatch watch = new SiteWatch(cluster);
    Map<String, Long> terms = watch.terms();
    int earlierFaults = load.faults().size();
    long start = System.nanoTime();
    do {
      load.awaitProgress(EAST, CENTRAL, WEST);
      assertThat(watch.terms()).as("terms").isEqualTo(terms);
      assertThat(watch.metric(cluster.balancerAddress(EAST), "flotilla_health_degraded"))
          .as("degraded nodes")
          .isZero();
      assertThat(load.faults()).as("failed requests").hasSize(earlierFaults);
    } while (System.nanoTime() - start < QUIET.toNanos());
    return "%d s without an election, a degraded node or a failed request"
        .formatted(Duration.ofNanos(System.nanoTime() - start).toSeconds());
  }
}
