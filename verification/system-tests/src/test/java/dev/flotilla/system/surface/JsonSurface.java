package dev.flotilla.system.surface;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;

/** The fields in the JSON of commands and status pages, from a cluster in this JVM. */
final class JsonSurface {
  static final String FIELD = "field ";

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final SortedSet<String> lines = new TreeSet<>();

  static SortedSet<String> lines(Path folder) throws Exception {
    try (InJvmCluster cluster = ClusterBuilder.in(folder).upInThisJvm(1, 3)) {
      ClusterConfig config = cluster.config();
      JsonSurface surface = new JsonSurface();
      surface.read(config);
      return surface.lines;
    }
  }

  private void read(ClusterConfig config) throws IOException {
    String balancer = "http://" + config.balancer().advertise();
    Awaitility.await("every group takes writes")
        .atMost(PATIENCE)
        .until(() -> new CommandRun().run("health", "-c", balancer) == 0);
    for (String command :
        List.of("set a 1", "get a", "incr n", "cas a 1 2", "scan", "delete a", "health")) {
      command(command, balancer);
    }
    for (String command : List.of("status", "verify", "members")) {
      command(command, config.directory().toString());
    }
    for (String path : List.of("/api/status", "/api/ring", "/api/locate?key=a", "/v1/kv")) {
      page("balancer", balancer, path);
    }
    for (String path : List.of("/raft/status", "/status", "/cluster")) {
      // Only a leader has all fields.
      for (ClusterConfig.Node node : config.nodes()) {
        page("node", "http://" + node.http().advertise(), path);
      }
    }
  }

  private void command(String words, String cluster) {
    CommandRun run = new CommandRun();
    String[] arguments =
        Stream.concat(Stream.of(words.split(" ")), Stream.of("-o", "json", "-c", cluster))
            .toArray(String[]::new);
    assertThat(run.run(arguments)).as(() -> words + ": " + run.err()).isZero();
    for (String line : run.outLines()) {
      fields(arguments[0] + " ", Json.MAPPER.readTree(line));
    }
  }

  private void page(String server, String url, String path) throws IOException {
    try (InputStream page = URI.create(url + path).toURL().openStream()) {
      fields(server + " " + path + " ", Json.MAPPER.readTree(page));
    }
  }

  private void fields(String path, JsonNode node) {
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      lines.add(FIELD + path + "." + field.getKey());
      fields(path + "." + field.getKey(), field.getValue());
    }
    if (node.isArray()) {
      node.forEach(item -> fields(path + "[]", item));
    }
  }
}
