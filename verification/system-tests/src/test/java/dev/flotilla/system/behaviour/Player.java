package dev.flotilla.system.behaviour;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ClusterNetwork;
import dev.flotilla.system.cluster.LoopbackNetwork;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Runs scripted steps against a cluster and records the responses. {@code steps.txt} explains the
 * step syntax.
 */
final class Player implements AutoCloseable {
  record Printed(int exitCode, String out, String err) {}

  /** Runs a command of one release. */
  interface Commands {
    Printed run(List<String> arguments) throws IOException, InterruptedException;
  }

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final int MAX_TEXT = 200;
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{([^}]+)}");
  private static final Pattern HEADER = Pattern.compile("\\[([\\w-]+): ([^]]*)] ?");
  private static final Pattern NEEDS_NO_CLUSTER =
      Pattern.compile("backup (list|verify|key) .*|.* -c .*");

  private final ClusterNetwork ports = new LoopbackNetwork("no fault of the network is needed");
  private final String url = "http://127.0.0.1:" + ports.balancerPort();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<String, String> variables = new HashMap<>();
  private final Path directory;
  private final Commands commands;

  Player(Path directory, Commands commands) {
    this.directory = directory;
    this.commands = commands;
    variables.put("dir", directory.toString());
    variables.put("url", url);
    variables.put("nobody", "http://" + ports.httpAddress(2));
    variables.put("long", "k".repeat(5_000));
    variables.put("huge", "v".repeat(ValueLimits.MAX_BYTES + 1));
  }

  /** With one node, no answer depends on who wins an election. */
  ClusterBuilder cluster() {
    return ClusterBuilder.in(directory)
        .network(ports)
        .nodes(1)
        .group("g1", "n1")
        .group("g2", "n1")
        .keyspace("etcd", 3, "n1")
        .etcdPort();
  }

  /** Waits until the balancer reports the cluster ready and healthy, then runs the steps. */
  List<Answer> play(List<String> steps) throws IOException, InterruptedException {
    Awaitility.await("the cluster serves")
        .atMost(PATIENCE)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() ->
            request("GET /readyz").at("/body/ready").asBoolean(false)
                && request("GET /api/status").at("/body/progress/done").asBoolean(false)
                // A balancer warns until it has sent its first load report, a second after its
                // start.
                && request("GET /api/slow").at("/body/sources/warning").asString("").isEmpty()
                && request("POST /api/health").at("/body/healthy").asBoolean(false));
    List<Answer> answers = new ArrayList<>();
    for (String step : steps) {
      JsonNode facts = take(expand(step));
      for (String part : List.of("header", "body")) {
        facts
            .path(part)
            .forEachEntry((name, value) -> {
              if (value.isString()) {
                variables.put(part + "." + name, value.asString());
              }
            });
      }
      answers.add(new Answer(step, Json.MAPPER.readTree(normalised(facts.toString()))));
    }
    return answers;
  }

  private String expand(String step) {
    return VARIABLE
        .matcher(step)
        .replaceAll(
            name -> Matcher.quoteReplacement(variables.getOrDefault(name.group(1), "none")));
  }

  private String normalised(String text) {
    return text.replace(directory.toString(), "DIR")
        .replaceAll("127\\.0\\.0\\.1:\\d+", "ADDRESS")
        .replaceAll("flotilla_[\\w-]{43}", "TOKEN");
  }

  private JsonNode take(String step) throws IOException, InterruptedException {
    String[] words = step.split(" ", 3);
    return switch (words[0]) {
      case "flotilla" -> command(step.substring("flotilla ".length()));
      case "file" -> {
        Files.writeString(directory.resolve(words[1]), words[2].replace("\\n", "\n"));
        yield Json.MAPPER.createObjectNode();
      }
      case "await" ->
          Awaitility.await(step)
              .atMost(PATIENCE)
              .until(
                  () -> request("GET " + words[1]),
                  facts ->
                      facts.path("status").asInt(0) == 404
                          || !facts.at("/body" + words[2]).isMissingNode());
      default -> request(step);
    };
  }

  private JsonNode command(String line) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of(line.split(" ")));
    if (!NEEDS_NO_CLUSTER.matcher(line).matches()) {
      arguments.addAll(List.of("-c", cluster().file().toString()));
    }
    Printed printed = commands.run(arguments);
    ObjectNode facts = Json.MAPPER.createObjectNode().put("exit", printed.exitCode());
    ArrayNode out = facts.putArray("out");
    printed.out().lines().map(Player::jsonOrText).forEach(out::add);
    if (printed.exitCode() != 0) {
      printed.err().lines().findFirst().ifPresent(first -> facts.set("err", jsonOrText(first)));
    }
    return facts;
  }

  private JsonNode request(String step) throws IOException, InterruptedException {
    String[] words = step.split(" ", 3);
    String rest = words.length > 2 ? words[2] : "";
    String body = HEADER.matcher(rest).replaceAll("");
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + words[1]))
            .timeout(PATIENCE)
            .method(words[0], HttpRequest.BodyPublishers.ofString(body));
    if (words[1].equals("/request")) {
      request.setHeader("Content-Type", "application/x-www-form-urlencoded");
    } else if (body.startsWith("{")) {
      request.setHeader("Content-Type", "application/json");
    }
    HEADER.matcher(rest).results().forEach(it -> request.setHeader(it.group(1), it.group(2)));
    HttpResponse<InputStream> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());

    ObjectNode facts = Json.MAPPER.createObjectNode().put("status", response.statusCode());
    ObjectNode headers = facts.putObject("header");
    response
        .headers()
        .map()
        .forEach((name, values) ->
            headers.put(name.toLowerCase(Locale.ROOT), String.join(", ", values)));
    try (InputStream content = response.body()) {
      noteBody(facts, response.headers().firstValue("Content-Type").orElse(""), content);
    }
    return facts;
  }

  /**
   * Records the response body. For an event stream, only the first event's name is recorded. Long
   * non-JSON text and protobuf are ignored.
   */
  private static void noteBody(ObjectNode facts, String type, InputStream content)
      throws IOException {
    if (type.contains("event-stream")) {
      new BufferedReader(new InputStreamReader(content, UTF_8))
          .lines()
          .filter(line -> line.startsWith("event:"))
          .findFirst()
          .ifPresent(event -> facts.put("body", event));
      return;
    }
    String text = new String(content.readAllBytes(), UTF_8);
    if (type.contains("json")) {
      facts.set("body", jsonOrText(text));
    } else if (text.length() <= MAX_TEXT && !type.contains("protobuf")) {
      facts.put("body", text);
    }
  }

  private static JsonNode jsonOrText(String text) {
    try {
      JsonNode parsed = Json.MAPPER.readTree(text);
      return parsed.isContainer() ? parsed : StringNode.valueOf(text);
    } catch (JacksonException _) {
      return StringNode.valueOf(text);
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
