package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.observability.LiveScrape;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the operator commands for sites on an in-process cluster without WAN latency. */
@Tag("slow")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class SiteCommandsTest {
  @TempDir private Path temp;

  private static ConditionFactory patiently() {
    return await().atMost(Duration.ofMinutes(1)).pollInterval(Duration.ofMillis(500));
  }

  /** Runs a command and returns its stdout and stderr. */
  private static String flotilla(Object cluster, String line) {
    CommandRun run = new CommandRun();
    assertThat(run.run((line + " -c " + cluster).split(" "))).as(run::err).isZero();
    return run.out() + run.err();
  }

  @Test
  void leadersFollowTheSettingAndAnOperatorWhoBreaksTheRuleIsWarnedUntilThePlannerMendsIt()
      throws Exception {
    ClusterBuilder builder =
        ClusterBuilder.in(temp)
            .nodes(4, "east", "central", "west")
            .group("g1", "n2, n3, n4")
            .keyspace("meta", 1002, "n1, n2, n3")
            .with("placement: {min-uptime: 1s, sites: [west, central]}");
    try (InJvmCluster cluster = builder.inThisJvm().awaitReady()) {
      Path file = builder.file();
      String balancer = "http://" + cluster.config().balancer().advertise();
      awaitStatus(file, "west: 1 of 1 nodes answers, and 2 groups are led there");
      assertThat(flotilla(file, "status"))
          .contains("east (not listed): ", "n1 and n4: their zone east is not among the sites");

      flotilla(file, "placement pin g1");
      assertThat(flotilla(file, "placement set sites=east,central,west"))
          .contains("sites=east,central,west");
      awaitStatus(
          balancer,
          "east: 2 of 2 nodes answer, and 2 groups are led there; the cluster survives its loss");

      assertThat(flotilla(file, "members replace g1 n3 n1"))
          .contains(
              "warning: after this change g1 has a majority of its voters in the site east, so"
                  + " losing that site may lose writes.",
              "The voters of g1 are n1 n2 n4.");
      awaitStatus(file, "its loss would stop g1, and may lose writes of g1");
      assertThat(flotilla(file, "status"))
          .contains("g1: the site east holds a majority", "FlotillaSiteHoldsMajority");
      assertThat(flotilla(file, "status -o json")).contains("\"majorityOf\":[\"g1\"]");
      patiently()
          .untilAsserted(() ->
              assertThat(LiveScrape.of(cluster.config()).targets().getLast().text())
                  .contains(
                      "flotilla_site_majority_groups{site=\"east\"} 1.0",
                      "flotilla_site_survives_loss{site=\"east\"} 0.0"));

      flotilla(file, "placement unpin g1");
      flotilla(file, "placement set cooldown=1s");
      awaitStatus(file, "2 groups are led there; the cluster survives its loss");

      flotilla(file, "placement set sites=");
      assertThat(flotilla(file, "status")).doesNotContain("Sites");
    }
  }

  private static void awaitStatus(Object cluster, String text) {
    patiently().untilAsserted(() -> assertThat(flotilla(cluster, "status")).contains(text));
  }
}
