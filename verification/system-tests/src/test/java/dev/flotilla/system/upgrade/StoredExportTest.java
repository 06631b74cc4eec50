package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Tests that the exports of every release are imported whole. The scripts {@code record-export} and
 * {@code record-backup} in {@code formats} have made them.
 */
@Tag("slow")
final class StoredExportTest {
  @TempDir Path temp;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "export-0.2.0",
        "backup-0.3.0",
        "backup-0.4.0",
        "backup-0.5.0",
        "backup-0.6.0",
        "backup-0.7.0"
      })
  void itArrivesWholeAndMayBeImportedAgain(String name) throws Exception {
    var _ = RecordedData.unpack(name, temp);

    assertArrivesWhole(temp.resolve("keys.jsonl"));
  }

  /** Release 0.1 wrote the same fields as 0.2, except for the markers. */
  @Test
  void soDoesAnExportWithoutMarkers() throws Exception {
    var _ = RecordedData.unpack("export-0.2.0", temp);
    Path file = temp.resolve("keys.jsonl");
    Files.writeString(file, Files.readString(file).replaceAll(",\"export(_keys)?\":\\w+", ""));

    assertArrivesWhole(file);
  }

  private void assertArrivesWhole(Path file) throws IOException, InterruptedException {
    Map<String, List<String>> recorded = contents(Files.readString(file));
    assertThat(recorded).hasSizeGreaterThan(30);
    ClusterBuilder builder = ClusterBuilder.in(temp.resolve("new")).nodes(1).group("g1", "n1");
    String cluster = builder.file().toString();
    try (InJvmCluster _ = ClusterBuilder.inThisJvm(builder.write()).awaitReady()) {
      run("import", file.toString(), "-c", cluster);

      Map<String, List<String>> arrived = contents(run("export", "-c", cluster));
      assertThat(arrived.keySet()).isEqualTo(recorded.keySet());
      // Only the names are compared here, because a failure would print megabytes of values.
      assertThat(recorded.keySet())
          .filteredOn(key -> !recorded.get(key).equals(arrived.get(key)))
          .isEmpty();
      assertThat(run("import", file.toString(), "-c", cluster)).startsWith("0 keys written");
    }
  }

  /** Returns each key's fields and elements. A large collection gets a new revision. */
  private static Map<String, List<String>> contents(String export) {
    Map<String, List<String>> keys = new TreeMap<>();
    for (String text : export.lines().toList()) {
      ObjectNode line = (ObjectNode) Json.MAPPER.readTree(text);
      List<String> facts =
          keys.computeIfAbsent(
              line.path("key").asString("") + line.path("key_base64").asString(""),
              _ -> new ArrayList<>());
      line.path("elements").valueStream().map(JsonNode::toString).forEach(facts::add);
      if (line.has("more")) {
        continue;
      }
      if (List.of("hash", "set", "zset").contains(line.path("type").asString(""))) {
        facts.sort(null);
      }
      if (line.has("elements")) {
        line.remove(List.of("elements", "offset", "revision"));
      }
      line.remove(List.of("export", "export_keys", "export_revision"));
      facts.addAll(line.propertyStream().map(String::valueOf).sorted().toList());
    }
    return keys;
  }

  private static String run(String... words) {
    CommandRun run = new CommandRun();
    assertThat(run.run(words)).as(run::err).isZero();
    return run.out();
  }
}
