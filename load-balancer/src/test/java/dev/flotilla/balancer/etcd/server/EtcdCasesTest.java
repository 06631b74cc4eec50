package dev.flotilla.balancer.etcd.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Replays requests recorded against a real etcd and compares the responses.
 *
 * <p>Each line of {@code cases.jsonl} is a step: method, path, request, status and response. An
 * object request is sent as JSON, and a string request verbatim. A step with {@code "as": NAME}
 * keeps the call open under that name and lists the messages received so far. {@code READ} lists
 * the messages received since then, {@code CLOSE} closes the call, and {@code WAIT} advances the
 * clock by a number of seconds.
 */
@Tag("slow")
final class EtcdCasesTest {
  private static final JsonMapper JSON = new JsonMapper();

  /** While a test waits for an answer, time passes in steps of this size. */
  private static final int STEP_MILLIS = 20;

  private static final int MAX_STEPS = 1_000;

  @TestFactory
  Stream<DynamicTest> answersAreThoseOfEtcd() throws IOException {
    Map<String, List<JsonNode>> scenarios = new LinkedHashMap<>();
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(
                Objects.requireNonNull(getClass().getResourceAsStream("/etcd/cases.jsonl")),
                StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        JsonNode step = JSON.readTree(line);
        scenarios
            .computeIfAbsent(step.get("scenario").stringValue(), _ -> new ArrayList<>())
            .add(step);
      }
    }
    return scenarios.entrySet().stream()
        .map(scenario -> dynamicTest(scenario.getKey(), () -> replay(scenario.getValue())));
  }

  private static void replay(List<JsonNode> steps) {
    try (EtcdPort etcd = new EtcdPort()) {
      Scenario scenario = new Scenario(etcd);
      try {
        for (JsonNode step : steps) {
          assertThat(scenario.run(step)).as("%s", Placeholders.shortened(step)).isNull();
        }
        assertThat(scenario.unread()).isEmpty();
      } finally {
        scenario.calls.values().forEach(RawCall::close);
      }
    }
  }

  /** One scenario on an empty store. */
  private static final class Scenario {
    private final EtcdPort etcd;
    private final Placeholders placeholders = new Placeholders();
    private final Map<String, RawCall> calls = new LinkedHashMap<>();

    Scenario(EtcdPort etcd) {
      this.etcd = etcd;
    }

    /** Runs a step and returns the first difference, or null if there is none. */
    String run(JsonNode step) {
      String method = step.get("method").stringValue();
      switch (method) {
        case "WAIT" -> {
          etcd.keyspace.pass((long) (step.get("request").doubleValue() * 1_000));
          return null;
        }
        case "CLOSE" -> {
          calls.remove(step.get("path").stringValue()).close();
          return null;
        }
        case "READ" -> {
          return compare(step, calls.get(step.get("path").stringValue()));
        }
        default -> {}
      }
      boolean waitsForLock = step.has("as") && step.get("response").isEmpty();
      long revisionBefore = waitsForLock ? storeRevision() : 0;
      RawCall call = send(method, step.get("path").stringValue(), step.get("request"));
      if (waitsForLock) {
        // The next step uses another connection, and must not overtake the waiter's write.
        Awaitility.await().until(() -> storeRevision() > revisionBefore);
      }
      if (step.has("as")) {
        calls.put(step.get("as").stringValue(), call);
        return compare(step, call);
      }
      try (call) {
        StringBuilder text = new StringBuilder();
        int status = call.status();
        for (String part = call.next(); part != null; part = call.next()) {
          text.append(part);
        }
        int expected = step.get("status").intValue();
        // Debian's build of etcd returns 412 where all other builds return 400.
        return status != expected && !(status == 400 && expected == 412)
            ? "status " + status + " with " + text
            : placeholders.difference(step.get("response"), parse(text.toString()), "");
      }
    }

    private long storeRevision() {
      try (RawCall call = RawCall.post(etcd.port(), "/v3/kv/range", "{\"key\":\"AA==\"}")) {
        return JSON.readTree(call.next()).at("/header/revision").asLong();
      }
    }

    private RawCall send(String method, String path, JsonNode request) {
      String body =
          request == null ? "" : request.isString() ? request.stringValue() : request.toString();
      return RawCall.send(etcd.port(), method, path, placeholders.fill(body));
    }

    /** Parses a response as plain text, one JSON object, or a list of newline-delimited objects. */
    private static JsonNode parse(String text) {
      List<JsonNode> lines = new ArrayList<>();
      for (String line : text.lines().toList()) {
        if (!line.startsWith("{")) {
          return JSON.getNodeFactory().stringNode(text);
        }
        lines.add(JSON.readTree(line));
      }
      return switch (lines.size()) {
        case 0 -> JSON.getNodeFactory().stringNode("");
        case 1 -> lines.getFirst();
        default -> JSON.getNodeFactory().arrayNode().addAll(lines);
      };
    }

    /**
     * Compares a stream with the recording. Events may be batched differently, but a revision must
     * not be split across messages.
     */
    private String compare(JsonNode step, RawCall call) {
      List<JsonNode> expected = units(step.get("response"));
      List<JsonNode> messages = new ArrayList<>();
      while (units(messages).size() < expected.size() ? await(call) : call.hasMore()) {
        String message = call.next();
        messages.add(message == null ? JSON.getNodeFactory().stringNode("<end>") : parse(message));
        if (message == null) {
          break;
        }
      }
      String split = splitRevision(messages);
      return split != null ? split : placeholders.differenceOfLists(expected, units(messages), "");
    }

    private boolean await(RawCall call) {
      for (int i = 0; i < MAX_STEPS; i++) {
        if (call.awaitMore(STEP_MILLIS)) {
          return true;
        }
        etcd.keyspace.pass(STEP_MILLIS);
      }
      return false;
    }

    /**
     * Flattens messages into their events, grouped by watch. A message without events is kept
     * whole.
     */
    private static List<JsonNode> units(Iterable<JsonNode> messages) {
      Map<Long, List<JsonNode>> byWatch = new TreeMap<>();
      for (JsonNode message : messages) {
        JsonNode result = message.path("result");
        List<JsonNode> units =
            byWatch.computeIfAbsent(result.path("watch_id").asLong(0), _ -> new ArrayList<>());
        if (result.path("events").isEmpty()) {
          units.add(message);
        } else {
          result.get("events").forEach(units::add);
        }
      }
      return byWatch.values().stream().flatMap(List::stream).toList();
    }

    private static String splitRevision(List<JsonNode> messages) {
      Map<String, String> last = new LinkedHashMap<>();
      for (JsonNode message : messages) {
        JsonNode result = message.path("result");
        JsonNode events = result.path("events");
        if (!events.isEmpty() && !result.path("fragment").asBoolean(false)) {
          String watch = result.path("watch_id").asString("0");
          if (revision(events.get(0)).equals(last.get(watch))) {
            return "a revision is split over two messages";
          }
          String newest = revision(events.get(events.size() - 1));
          last.put(watch, newest);
          if (result.at("/header/revision").asLong() < Long.parseLong(newest)) {
            return "the header's revision is below that of the events";
          }
        }
      }
      return null;
    }

    private static String revision(JsonNode event) {
      return event.at("/kv/mod_revision").stringValue();
    }

    /** Returns the messages on open calls that no step expected. */
    List<String> unread() {
      return calls.entrySet().stream()
          .filter(call -> call.getValue().hasMore())
          .map(call -> call.getKey() + ": " + call.getValue().next())
          .filter(said -> !said.endsWith(": null"))
          .toList();
    }
  }
}
