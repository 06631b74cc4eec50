package dev.flotilla.launcher.data;

import dev.flotilla.launcher.terminal.OneLine;
import dev.flotilla.server.config.DidYouMean;
import dev.flotilla.server.json.Json;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.node.ObjectNode;

/**
 * A line of {@code flotilla batch} or {@code flotilla txn}. Only its form is checked here; the
 * balancer validates the operation.
 *
 * @param number the line number, from 1
 * @param verb {@code get}, {@code put}, {@code delete}, or any other text of a JSON line
 * @param key the key's bytes as ISO 8859-1, so that text and Base64 keys can be compared
 * @param json an operation for {@code POST /v1/kv:batch}; empty when it cannot be sent
 * @param problem why it cannot be sent; empty when it can
 */
record BatchLine(long number, String verb, String key, String json, String problem) {
  /** The balancer's limit for a batch, less the JSON around a single operation. */
  static final int MAX_BYTES = (8 << 20) - 64;

  private static final Pattern TEXT =
      Pattern.compile("[ \t]*([^ \t]+)(?:[ \t]+([^ \t]+)(?:[ \t](.*))?)?[ \t]*", Pattern.DOTALL);
  private static final List<String> VERBS = List.of("SET", "GET", "DELETE");
  private static final List<String> FIELDS =
      List.of(
          "op",
          "key",
          "key_base64",
          "value",
          "value_base64",
          "ttl",
          "if_revision",
          "if_absent",
          "if_present",
          "delta",
          "min",
          "max",
          "return_value");
  private static final List<String> TRANSACTION_FIELDS =
      Stream.concat(FIELDS.stream(), Stream.of("if_change_revision", "keep_ttl")).toList();

  /** Refuses a field that is given twice, as the balancer does. */
  private static final ObjectReader JSON =
      Json.MAPPER.reader().with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

  static BatchLine refused(long number, String problem) {
    return new BatchLine(number, "", "", "", problem);
  }

  private static BatchLine tooLong(long number) {
    return refused(number, "It is too long for a batch; use flotilla set, with - for the value.");
  }

  boolean canBeSent() {
    return problem.isEmpty();
  }

  boolean writes() {
    return !verb.equals("get");
  }

  /**
   * @param text without its line end
   * @param isJson whether lines are JSON objects
   * @return empty for a blank line, or a comment that begins with #
   */
  static Optional<BatchLine> parse(long number, String text, boolean isJson) {
    return unlessSkipped(text)
        .map(line -> isJson ? ofJson(number, line, FIELDS) : ofText(number, line));
  }

  /** The same for a line of a transaction, which is always JSON. */
  static Optional<BatchLine> parseOfTransaction(long number, String text) {
    return unlessSkipped(text).map(line -> ofJson(number, line, TRANSACTION_FIELDS));
  }

  private static Optional<String> unlessSkipped(String text) {
    return Optional.of(text)
        .filter(line -> !line.isBlank() && !line.stripLeading().startsWith("#"));
  }

  /**
   * In words, the result of this line when it did not fail.
   *
   * @param withChangeRevision false for a batch, whose lines scripts may already parse
   */
  String describe(ObjectNode result, boolean withChangeRevision) {
    int status = result.path("status").asInt(0);
    if (status == 404) {
      return "absent";
    }
    String revision = ", revision " + result.path("revision").asString("");
    String value =
        result.has("value") || result.has("value_base64")
            ? ", value "
                + OneLine.of(
                    result.path("value").asString(null), result.path("value_base64").asString(null))
            : "";
    String change =
        withChangeRevision
            ? ", change revision " + result.path("change_revision").asString("")
            : "";
    return switch (verb) {
      case "check" -> "holds";
      case "get" -> "found" + revision + change + value;
      case "delete" -> "deleted" + value;
      case "touch" -> "touched" + revision + value;
      case "add" -> "added" + revision + ", sum " + result.path("sum").asString("");
      default -> (status == 201 ? "created" : "replaced") + revision;
    };
  }

  private static BatchLine ofText(long number, String line) {
    Matcher words = TEXT.matcher(line);
    String verb = words.matches() ? words.group(1).toUpperCase(Locale.ROOT) : "";
    if (!VERBS.contains(verb)) {
      if (verb.startsWith("{")) {
        return refused(number, "It looks like JSON, which needs --json.");
      }
      String start = OneLine.shortened(verb);
      return refused(
          number,
          "There is no %s%s; expected SET key value, GET key or DELETE key."
              .formatted(OneLine.of(start, null), DidYouMean.hint(start, VERBS)));
    }
    String key = words.group(2);
    String value = words.group(3);
    if (key == null) {
      return refused(number, verb + " needs a key.");
    }
    ObjectNode operation = Json.MAPPER.createObjectNode();
    operation.put("op", verb.equals("SET") ? "put" : verb.toLowerCase(Locale.ROOT));
    operation.put("key", key);
    if (verb.equals("SET")) {
      if (value == null) {
        return refused(number, "SET needs a value; for an empty one put a blank after the key.");
      }
      operation.put("value", value);
    } else if (value != null && !value.isBlank()) {
      return refused(
          number, verb + " takes a key without blanks and nothing else; --json takes any key.");
    }
    return ofOperation(number, operation);
  }

  private static BatchLine ofJson(long number, String line, List<String> fields) {
    try {
      if (!(JSON.readTree(line) instanceof ObjectNode operation)) {
        return refused(number, "Expected an object such as {\"op\":\"get\",\"key\":\"a\"}.");
      }
      for (String field : operation.propertyNames()) {
        if (!fields.contains(field)) {
          return refused(
              number,
              "There is no field %s%s."
                  .formatted(OneLine.of(field, null), DidYouMean.hint(field, fields)));
        }
      }
      return ofOperation(number, operation);
    } catch (JacksonException e) {
      return refused(
          number,
          "It is not JSON: "
              + OneLine.jsonProblem(e)
              + (e.getLocation() == null ? "" : " (column " + e.getLocation().getColumnNr() + ")"));
    }
  }

  private static BatchLine ofOperation(long number, ObjectNode operation) {
    byte[] key;
    try {
      key =
          operation.has("key_base64")
              ? Base64.getDecoder().decode(operation.path("key_base64").asString(""))
              : operation.path("key").asString("").getBytes(StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return refused(number, "key_base64 is not base 64.");
    }
    String json = operation.toString();
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(json)) {
      return refused(number, "It cannot be sent as UTF-8; use the fields with _base64.");
    }
    return json.length() > MAX_BYTES
        ? tooLong(number)
        : new BatchLine(
            number,
            operation.path("op").asString(""),
            new String(key, StandardCharsets.ISO_8859_1),
            json,
            "");
  }
}
