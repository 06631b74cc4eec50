package dev.flotilla.launcher.data;

import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.server.json.Json;
import dev.flotilla.transfer.jsonl.ExportMarkers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.node.ObjectNode;

/**
 * One operation parsed from the input of {@code flotilla batch} or {@code flotilla txn}. Only the
 * syntax is checked here; the balancer validates the operation.
 *
 * @param number the 1-based number of the line on which the operation begins
 * @param position the 1-based position among the operations on that line, or 0 if there is only one
 * @param verb {@code get}, {@code put}, {@code delete}, or any other value of the JSON field {@code
 *     op}
 * @param key the key's bytes as ISO 8859-1, so that text and Base64 keys can be compared
 * @param json the operation as sent to {@code POST /v1/kv:batch}, or empty if the operation is
 *     invalid
 * @param problem why the operation is invalid, or empty if it is valid
 */
record BatchLine(long number, int position, String verb, String key, String json, String problem) {
  /** The syntax of the input. {@code TRANSACTION} is JSON with additional fields. */
  enum Syntax {
    TEXT,
    JSON,
    TRANSACTION
  }

  /** The balancer's size limit for a batch, minus the enclosing JSON. */
  static final int MAX_BYTES = (8 << 20) - 64;

  private static final Pattern TEXT_LINE =
      Pattern.compile("[ \t]*([^ \t]+)(?:[ \t]+([^ \t]+)(?:[ \t](.*))?)?[ \t]*", Pattern.DOTALL);
  private static final String NO_BREAK_SPACE = "\u00a0";
  private static final List<String> VERBS = List.of("SET", "GET", "DELETE");
  private static final Map<String, String> OPERATIONS =
      Map.of("SET", "put", "GET", "get", "DELETE", "delete", "DEL", "delete", "UNLINK", "delete");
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

  /** A reader that rejects duplicate fields, as the balancer does. */
  private static final ObjectReader JSON_READER =
      Json.MAPPER.reader().with(StreamReadFeature.STRICT_DUPLICATE_DETECTION);

  static BatchLine invalid(long number, String problem) {
    return new BatchLine(number, 0, "", "", "", problem);
  }

  private static BatchLine tooLong(long number) {
    return invalid(number, "It is too long for a batch; use flotilla set, with - for the value.");
  }

  boolean canBeSent() {
    return problem.isEmpty();
  }

  boolean isWrite() {
    return !verb.equals("get");
  }

  /** Returns the location, such as {@code 7}, or {@code 7.2} for line 7's second operation. */
  String location() {
    return position == 0 ? Long.toString(number) : number + "." + position;
  }

  /** Returns the location as it starts an error message, such as "Line 7, operation 2". */
  String messagePrefix() {
    return "Line " + number + (position == 0 ? "" : ", operation " + position);
  }

  /** Formats the result of this operation for {@code -o json}. */
  String document(ObjectNode result) {
    ObjectNode document = Json.MAPPER.createObjectNode().put("line", number);
    if (position > 0) {
      document.put("operation", position);
    }
    return document.setAll(result).toString();
  }

  /**
   * Parses a line without its terminator, or all lines of one JSON value. A skipped line has no
   * operation, and a JSON array may have several.
   */
  static List<BatchLine> parse(long number, String text, Syntax syntax) {
    if (isSkipped(text)) {
      return List.of();
    }
    return switch (syntax) {
      case TEXT -> List.of(ofText(number, text));
      case JSON -> ofJson(number, text, FIELDS);
      case TRANSACTION -> ofJson(number, text, TRANSACTION_FIELDS);
    };
  }

  /** Returns whether a line is blank, or is a comment that begins with #. */
  static boolean isSkipped(String line) {
    return line.isBlank() || line.stripLeading().startsWith("#");
  }

  /**
   * Formats the result of a successful operation for human readers. {@code flotilla batch} omits a
   * read's {@code change_revision}, because existing scripts may parse its output.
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
    Matcher matcher = TEXT_LINE.matcher(line);
    String verb = matcher.matches() ? matcher.group(1).toUpperCase(Locale.ROOT) : "";
    String op = OPERATIONS.get(verb);
    if (op == null) {
      return invalid(number, unknownVerb(line, verb));
    }
    String key = matcher.group(2);
    String value = matcher.group(3);
    if (key == null) {
      return invalid(number, verb + " needs a key.");
    }
    ObjectNode operation = Json.MAPPER.createObjectNode().put("op", op).put("key", key);
    if (!op.equals("put")) {
      return value == null || value.isBlank()
          ? ofUnambiguous(number, operation, ambiguity(line, verb, key, null))
          : invalid(
              number,
              verb
                  + " takes a key without blanks and nothing else. Write a line for each key; --json"
                  + " takes any key"
                  + RedisSyntaxHints.asJson(line).map(json -> ", as in " + json).orElse("."));
    }
    if (value == null) {
      return invalid(number, "SET needs a value; for an empty one put a blank after the key.");
    }
    return ofUnambiguous(number, operation.put("value", value), ambiguity(line, verb, key, value));
  }

  private static BatchLine ofUnambiguous(long number, ObjectNode operation, String ambiguity) {
    return ambiguity.isEmpty() ? ofOperation(number, operation) : invalid(number, ambiguity);
  }

  private static String ambiguity(String line, String verb, String key, @Nullable String value) {
    return key.contains(NO_BREAK_SPACE)
        ? "The key has a no-break space. To end it there, use a plain one; to keep it, use --json."
        : RedisSyntaxHints.ambiguity(line, verb, key, value);
  }

  private static String unknownVerb(String line, String verb) {
    if (verb.startsWith("{") || verb.startsWith("[")) {
      return "It looks like JSON, which needs --json.";
    }
    if (verb.contains(NO_BREAK_SPACE)) {
      return "It has a no-break space; use a plain one.";
    }
    String start = OneLine.abbreviate(verb);
    return RedisSyntaxHints.advice(line, start)
        .map(advice -> "There is no " + start + " in a batch; " + advice)
        .orElseGet(() ->
            "There is no %s%s; expected SET key value, GET key or DELETE key."
                .formatted(OneLine.of(start, null), DidYouMean.hint(start, VERBS)));
  }

  private static List<BatchLine> ofJson(long number, String text, List<String> fields) {
    JsonNode value;
    try {
      value = JSON_READER.readTree(text);
    } catch (JacksonException e) {
      return List.of(notJson(number, text, e));
    }
    if (!value.isArray() && !value.has("ops")) {
      return List.of(ofValue(number, value, fields));
    }
    JsonNode list = value.isArray() ? value : value.path("ops");
    if (!list.isArray() || (value.isObject() && value.size() > 1)) {
      return List.of(invalid(number, "Expected an array in the field ops and no other field."));
    }
    List<Long> lines = linesOfElements(number, text);
    List<BatchLine> operations = new ArrayList<>();
    int position = 0;
    for (int i = 0; i < list.size(); i++) {
      long line = lines.get(i);
      position = i > 0 && lines.get(i - 1) == line ? position + 1 : 1;
      boolean isOnlyOnLine = position == 1 && (i + 1 == list.size() || lines.get(i + 1) != line);
      operations.add(ofValue(line, list.get(i), fields).withPosition(isOnlyOnLine ? 0 : position));
    }
    return operations;
  }

  private BatchLine withPosition(int newPosition) {
    return new BatchLine(number, newPosition, verb, key, json, problem);
  }

  /**
   * Returns the line number at which each element of the text's first array begins. The text is
   * parsed again, because Jackson's tree model has no positions.
   */
  private static List<Long> linesOfElements(long firstLine, String text) {
    List<Long> lines = new ArrayList<>();
    try (JsonParser parser = JSON_READER.createParser(text)) {
      while (parser.nextToken() != JsonToken.START_ARRAY) {
        // Skip the start of the enclosing object and the field name.
      }
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        lines.add(lineOf(parser.currentTokenLocation(), firstLine, text));
        parser.skipChildren();
      }
    }
    return lines;
  }

  /**
   * Converts a parser location to an input line number. The parser's count is ignored for
   * single-line text, because it treats a bare CR as a line break, whereas here it is whitespace.
   */
  private static long lineOf(TokenStreamLocation location, long firstLine, String text) {
    return location.getLineNr() > 1 && text.indexOf('\n') >= 0
        ? firstLine + location.getLineNr() - 1
        : firstLine;
  }

  private static BatchLine notJson(long number, String text, JacksonException failure) {
    Optional<String> suggestion = RedisSyntaxHints.asJson(text);
    if (suggestion.isPresent()) {
      return invalid(number, "It is not JSON. Write: " + suggestion.get());
    }
    TokenStreamLocation location = failure.getLocation();
    String problem = "It is not JSON: " + OneLine.jsonProblem(failure.getOriginalMessage());
    return location == null || location.getColumnNr() < 1
        ? invalid(number, problem)
        : invalid(
            lineOf(location, number, text), problem + " (column " + location.getColumnNr() + ")");
  }

  private static BatchLine ofValue(long number, JsonNode value, List<String> fields) {
    if (!(value instanceof ObjectNode operation)) {
      return invalid(number, "Expected an object such as {\"op\":\"get\",\"key\":\"a\"}.");
    }
    for (String field : operation.propertyNames()) {
      if (!fields.contains(field)) {
        return invalid(number, unknownField(operation, field, fields));
      }
    }
    return ofOperation(number, operation);
  }

  private static String unknownField(ObjectNode operation, String field, List<String> fields) {
    // Recognize the output of flotilla export, whose last line has the total number of keys.
    if (!operation.has("op") && (operation.has("revision") || operation.has(ExportMarkers.TOTAL))) {
      return "It is a line of an export, which flotilla import reads.";
    }
    return TRANSACTION_FIELDS.contains(field)
        ? "There is no field " + field + " in a batch; see flotilla txn."
        : "There is no field %s%s."
            .formatted(OneLine.of(field, null), DidYouMean.hint(field, fields));
  }

  private static BatchLine ofOperation(long number, ObjectNode operation) {
    byte[] key;
    try {
      key =
          operation.has("key_base64")
              ? Base64.getDecoder().decode(operation.path("key_base64").asString(""))
              : operation.path("key").asString("").getBytes(StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return invalid(number, "key_base64 is not base 64.");
    }
    String json = operation.toString();
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(json)) {
      return invalid(number, "It cannot be sent as UTF-8; use the fields with _base64.");
    }
    return json.length() > MAX_BYTES
        ? tooLong(number)
        : new BatchLine(
            number,
            0,
            operation.path("op").asString(""),
            new String(key, StandardCharsets.ISO_8859_1),
            json,
            "");
  }
}
