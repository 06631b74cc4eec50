package dev.flotilla.system.docs;

import static dev.flotilla.system.cluster.Sites.EAST;
import static dev.flotilla.system.cluster.Sites.WEST;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.LayoutFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Follows both two-site setups in docs/operate/sites.md, with that page's files and commands. The
 * first site is destroyed while transactions run, and returns with empty disks.
 */
final class TwoSitesIT {
  private static final String BOTH = "both.yaml";
  private static final String IN_EAST = "east.yaml";
  private static final String IN_WEST = "west.yaml";

  private PageSites sites;

  @BeforeEach
  void makeSites(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
    sites = new PageSites(directory);
  }

  @AfterEach
  void stop() {
    if (sites != null) {
      sites.close();
    }
  }

  private static ConditionFactory soon() {
    return Awaitility.await().atMost(PageSites.PATIENCE).pollInterval(Duration.ofMillis(500));
  }

  private JsonNode status(String file) {
    return Json.MAPPER.readTree(sites.run(file, "status", "-o", "json"));
  }

  @Test
  void withVotersInBothSitesNoAcknowledgedWriteIsLost() throws Exception {
    sites.prepare(BOTH);
    // Otherwise it takes a minute until east has the leaders, and with them the newest logs.
    Map<String, String> eager = Map.of("FLOTILLA_PLACEMENT_MIN_UPTIME", "1s");
    sites.start(EAST, BOTH, eager);
    sites.start(WEST, BOTH, eager);
    sites.run(BOTH, "init", "--timeout", "3m");
    soon()
        .untilAsserted(() -> assertThat(status(BOTH).at("/sites/0/leaders").asInt(0)).isEqualTo(3));

    TransactionWriters writers = new TransactionWriters(sites.client(BOTH));
    try (writers) {
      writers.awaitMore();
      sites.destroy(EAST);
    }
    assertThat(sites.follow("When east is lost"))
        .allSatisfy(said ->
            assertThat(said)
                .contains("No acknowledged write is lost", "serves again on n3 and n4")
                .doesNotContain("LOST", "left in part"));
    try (FlotillaClient client = sites.client(BOTH)) {
      writers.assertKept(client, writers.acknowledged());
      client.put("written", "in west alone");
    }
    soon().untilAsserted(() -> assertThat(sites.run(BOTH, "status")).contains("may lose writes"));

    sites.reconnect(EAST);
    sites.start(EAST, BOTH, Map.of());
    soon()
        .untilAsserted(
            () -> assertThat(status(BOTH).at("/sites/0/answering").asInt(0)).isEqualTo(2));
    sites.follow("When east returns");
    soon()
        .untilAsserted(() ->
            assertThat(sites.run(BOTH, "status"))
                .contains("but lose no write")
                .doesNotContain("may lose writes"));
    soon().untilAsserted(() -> sites.run(BOTH, "verify"));
    try (FlotillaClient client = sites.client(BOTH)) {
      writers.assertKept(client, writers.acknowledged());
      assertThat(client.get("written").orElseThrow().text()).isEqualTo("in west alone");
    }
  }

  @Test
  void theArchiveInTheSecondSiteRestoresItsNewestCut() throws Exception {
    sites.prepare(IN_EAST, IN_WEST);
    // Sets the initial nodes' zone through the environment, as the Helm chart does.
    sites.start(EAST, IN_EAST, Map.of("FLOTILLA_NODE_ZONE", "rack-a"));
    sites.start(WEST, IN_WEST, Map.of());
    sites.run(IN_EAST, "init", "--timeout", "3m");
    sites.run(IN_EAST, "access", "recover");
    soon()
        .untilAsserted(() ->
            assertThat(
                    LayoutFile.read(Path.of(sites.path(EAST, "n1"))).orElseThrow().nodes().values())
                .map(NodeSpec::getZone)
                .containsExactly("rack-a", "rack-a", "rack-a"));
    sites.follow("Two sites with an archive");
    awaitFirstBackup();

    TransactionWriters writers = new TransactionWriters(sites.client(IN_EAST));
    List<Long> beforeTheCut;
    try (writers) {
      writers.awaitMore();
      beforeTheCut = writers.acknowledged();
      Instant then = Instant.now();
      soon().until(() -> newestCut().isAfter(then));
      writers.awaitMore();
      sites.destroy(EAST);
    }
    sites.stopService();
    sites.follow("When the cluster's site is lost");

    sites.reconnect(EAST);
    sites.start(EAST, IN_EAST, Map.of());
    List<ManualCommand> back = sites.commands("Going back");
    assertThat(back).hasSize(2);
    try (FlotillaClient client = sites.client(IN_WEST)) {
      writers.assertKept(client, beforeTheCut);
      sites.follow(back.getFirst());
      awaitFirstBackup();
      client.put("written", "last in west");
    }
    sites.stopService();
    sites.stopNodes(WEST);
    sites.follow(back.getLast());
    try (FlotillaClient client = sites.client(IN_EAST)) {
      writers.assertKept(client, beforeTheCut);
      assertThat(client.get("written").orElseThrow().text()).isEqualTo("last in west");
    }
  }

  private void awaitFirstBackup() {
    soon()
        .untilAsserted(
            () -> assertThat(Files.readString(sites.serviceLog())).contains("is complete"));
  }

  private Instant newestCut() {
    CommandRun list = new CommandRun();
    list.run("backup", "list", sites.path(WEST, "backups"), "-o", "json");
    return Json.MAPPER.readTree(list.out()).findValuesAsString("to").stream()
        .map(Instant::parse)
        .max(Instant::compareTo)
        .orElse(Instant.EPOCH);
  }
}
