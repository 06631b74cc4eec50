package dev.flotilla.bench.moves;

import dev.flotilla.bench.server.Await;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.StoredValue;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Flotilla, through its Java client and {@code /api/groups}. */
final class FlotillaCluster implements GrowingCluster, AutoCloseable {
  private static final String GROUP = "added";
  private static final Pattern PAUSE = Pattern.compile("event=move-done .* pause_ms=(\\d+)");
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final String balancer;
  private final Path directory;
  private final FlotillaClient client;
  private final List<Integer> before;
  private List<Integer> after = List.of();
  private List<Long> pausesMillis = List.of();

  /**
   * @param directory holds the nodes' logs
   */
  FlotillaCluster(String balancer, Path directory) throws IOException, InterruptedException {
    this.balancer = "http://" + balancer;
    this.directory = directory;
    before = owners();
    client = FlotillaClient.connect(this.balancer);
  }

  /** The group of each slot at the start. */
  List<Integer> before() {
    return before;
  }

  /** The group of each slot after {@link #grow}. */
  List<Integer> after() {
    return after;
  }

  /**
   * How long each move of {@link #grow} froze its slots, as the driver has logged it; ascending.
   */
  List<Long> pausesMillis() {
    return pausesMillis;
  }

  @Override
  public Client connect() {
    return new Client() {
      @Override
      public void set(String key, String value) {
        client.put(key, value);
      }

      @Override
      public String get(String key) {
        return client.get(key).map(StoredValue::text).orElse("");
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void grow() throws IOException, InterruptedException {
    send("POST", "/api/groups", "{\"name\":\"" + GROUP + "\"}");
    Await.until("the group has its slots", () -> progress().path("done").asBoolean());
    after = owners();
    pausesMillis = loggedPauses();
  }

  /** Does not wait for the empty group's removal, which moves nothing. */
  @Override
  public void shrink() throws IOException, InterruptedException {
    send("DELETE", "/api/groups/" + GROUP, "");
    Await.until(
        "the group has no slots",
        () -> {
          JsonNode progress = progress();
          return progress.path("slotsLeft").asInt(1) == 0 && progress.path("moves").isEmpty();
        });
  }

  private JsonNode progress() throws IOException, InterruptedException {
    Thread.sleep(200); // each call asks every node for its status
    return JSON.readTree(send("GET", "/api/groups", "")).path("progress");
  }

  private List<Integer> owners() throws IOException, InterruptedException {
    return ClusterLayout.parseFrom(send("GET", "/v1/layout", "")).getSlotOwnersList();
  }

  private byte[] send(String method, String path, String json)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(balancer + path))
            .timeout(Duration.ofSeconds(30))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build();
    HttpResponse<byte[]> response = http.send(request, HttpResponse.BodyHandlers.ofByteArray());
    if (response.statusCode() != 200) {
      throw new IOException(path + ": " + new String(response.body(), StandardCharsets.UTF_8));
    }
    return response.body();
  }

  private List<Long> loggedPauses() throws IOException {
    List<Long> pauses = new ArrayList<>();
    try (Stream<Path> files =
        Files.find(directory, 3, (path, _) -> path.toString().endsWith(".log"))) {
      for (Path log : files.filter(Files::isRegularFile).toList()) {
        PAUSE
            .matcher(Files.readString(log, StandardCharsets.ISO_8859_1))
            .results()
            .forEach(match -> pauses.add(Long.parseLong(match.group(1))));
      }
    }
    return pauses.stream().sorted().toList();
  }

  @Override
  public void close() {
    client.close();
    http.close();
  }
}
