package dev.flotilla.system.distance;

import static dev.flotilla.system.cluster.Sites.CENTRAL;
import static dev.flotilla.system.cluster.Sites.EAST;
import static dev.flotilla.system.cluster.Sites.WEST;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.system.cluster.SiteCluster;
import dev.flotilla.system.cluster.Sites;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reports measurements for three sites: the latencies in each, the outage when the first is lost,
 * and its catch-up over low-bandwidth links. Asserts no timings, only that those links cause no
 * election.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class SiteFiguresIT {
  private static final int THIN_MEGABITS = 100;
  private static final int WRITERS = 8;
  private static final int VALUE_BYTES = 500_000;
  private static final int MISSED_MEGABYTES = 96;
  private static final int BURST_MEGABYTES = 32;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private TestReporter figures;

  @Test
  void aSiteCatchesUpOverThinLinksWithoutAnElection(TestReporter reporter) throws Exception {
    figures = reporter;
    try (Sites sites = Sites.three();
        SiteCluster cluster =
            SiteCluster.start(
                SiteCluster.describe(temp, sites, EAST, CENTRAL, WEST)
                    .group("g1", "n1, n2, n3")
                    .group("g2", "n1, n2, n3")
                    .with("reads: {lease: true}"))) {
      SiteWatch watch = new SiteWatch(cluster);
      cluster.run("placement", "set", "sites=east,central,west");
      watch.awaitLeadersIn(EAST);
      printLatencies(cluster);

      loseTheFirstSite(cluster);
      watch.awaitLeadersIn(CENTRAL);
      writeMegabytes(cluster, CENTRAL, MISSED_MEGABYTES);
      for (String other : List.of(CENTRAL, WEST)) {
        sites.link(EAST, other, sites.roundTrip(EAST, other), THIN_MEGABITS);
      }
      Map<String, Long> terms = watch.terms();
      long start = System.nanoTime();
      sites.heal(EAST);
      cluster.awaitCaughtUp();
      assertThat(watch.terms()).as("terms after catching up").isEqualTo(terms);
      print(
          "east has caught up on %d MB over %d Mbit/s after %.1f s, without an election",
          MISSED_MEGABYTES, THIN_MEGABITS, secondsSince(start));
      watch.awaitLeadersIn(EAST);
      print("the leaders are back in east %.0f s after its return", secondsSince(start));

      terms = watch.terms();
      start = System.nanoTime();
      writeMegabytes(cluster, EAST, BURST_MEGABYTES);
      assertThat(watch.terms()).as("terms after a burst of writes").isEqualTo(terms);
      print(
          "%d MB are written over those links in %.1f s, without an election",
          BURST_MEGABYTES, secondsSince(start));
    }
  }

  private void print(String format, Object... values) {
    figures.publishEntry(String.format(Locale.ROOT, format, values));
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  private void printLatencies(SiteCluster cluster) throws Exception {
    SiteLatencies.in(cluster, EAST); // only warms the JVMs up
    List<Map<String, Double>> sites = new ArrayList<>();
    for (String site : cluster.sites().names()) {
      sites.add(SiteLatencies.in(cluster, site));
    }
    print("| median in ms | east, which leads | central, 60 ms away | west, 150 ms away |");
    for (String kind : sites.getFirst().keySet()) {
      print(
          "| %s | %.1f | %.1f | %.1f |",
          kind, sites.get(0).get(kind), sites.get(1).get(kind), sites.get(2).get(kind));
    }
  }

  /** Each of the writers repeats a SET until it succeeds. Their keys are in both groups. */
  private void loseTheFirstSite(SiteCluster cluster) throws Exception {
    cluster.sites().cut(EAST);
    long start = System.nanoTime();
    inParallel(
        cluster,
        CENTRAL,
        (socket, writer) ->
            Awaitility.await("a write")
                .atMost(SiteWatch.PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> socket.call("SET after" + writer + " v").equals("+OK")));
    print("writes in central go on %.1f s after east is cut off", secondsSince(start));
  }

  private static void writeMegabytes(SiteCluster cluster, String site, int megabytes)
      throws Exception {
    String value = "x".repeat(VALUE_BYTES);
    int each = megabytes * 1_000_000 / VALUE_BYTES / WRITERS;
    inParallel(
        cluster,
        site,
        (socket, writer) -> {
          for (int i = 0; i < each; i++) {
            assertThat(socket.write(command("SET", writer + ":" + i, value)).read())
                .isEqualTo("+OK");
          }
        });
  }

  private interface Writer {
    void run(RespSocket socket, int number) throws IOException;
  }

  private static void inParallel(SiteCluster cluster, String site, Writer writer) throws Exception {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> running = new ArrayList<>();
      for (int i = 0; i < WRITERS; i++) {
        int number = i;
        running.add(
            threads.submit(() -> {
              try (RespSocket socket = cluster.redis(site)) {
                writer.run(socket, number);
              }
              return null;
            }));
      }
      for (Future<?> each : running) {
        each.get();
      }
    }
  }
}
