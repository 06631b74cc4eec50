package dev.flotilla.balancer.api;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.RequestValues;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.operation.Conditions;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Parses a batch: {@code {"ops":[{"op":"put","key":"a","value":"1"}, ...]}}. Keys and values are
 * text, or base64 in {@code key_base64} and {@code value_base64}. If any operation is invalid, the
 * whole batch is refused and nothing is executed.
 */
final class BatchParser {
  static final int MAX_BYTES = 8 << 20;
  private static final int MAX_OPERATIONS = 1_000;

  /** The token count fits any valid batch. A tree can take fifty times the memory of its text. */
  private static final StreamReadConstraints LIMITS =
      StreamReadConstraints.builder()
          .maxNestingDepth(8)
          .maxStringLength(MAX_BYTES)
          .maxTokenCount(20 * MAX_OPERATIONS)
          .build();

  private static final JsonMapper JSON =
      JsonMapper.builder(JsonFactory.builder().streamReadConstraints(LIMITS).build())
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  /** The fields that each operation takes besides {@code op}. */
  private static final Map<String, List<String>> FIELDS =
      Map.of(
          "get", List.of("key"),
          "put", List.of("key", "value", "ttl", "if_revision", "if_absent", "if_present"),
          "delete", List.of("key", "if_revision", "if_present", "return_value"),
          "touch", List.of("key", "ttl", "if_revision", "if_present", "return_value"),
          "add", List.of("key", "delta", "min", "max", "ttl"));

  private BatchParser() {}

  /**
   * @throws HttpProblem 400 or 413
   */
  static List<KvRequest> parse(byte[] body) {
    JsonBody.requireUtf8(body);
    try (JsonParser parser = JSON.createParser(body)) {
      require(
          parser.nextToken() == JsonToken.START_OBJECT, "expected an object with the field ops");
      require("ops".equals(parser.nextName()), "a batch has the field ops and no other");
      require(parser.nextToken() == JsonToken.START_ARRAY, "expected ops to be an array");
      List<KvRequest> requests = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        if (requests.size() == MAX_OPERATIONS) {
          throw HttpProblem.tooLarge("a batch has " + MAX_OPERATIONS + " operations at most");
        }
        require(parser.isExpectedStartObjectToken(), "expected an operation to be an object");
        try {
          requests.add(operation(JSON.readTree(parser)));
        } catch (HttpProblem e) {
          throw HttpProblem.badRequest(e.detail() + ", in operation " + requests.size());
        }
      }
      require(parser.nextToken() == JsonToken.END_OBJECT, "expected nothing after ops");
      require(parser.nextToken() == null, "something follows the batch");
      return requests;
    } catch (JacksonException e) {
      throw HttpProblem.badRequest("the batch is not well-formed JSON: " + JsonBody.describe(e));
    }
  }

  private static KvRequest operation(JsonNode json) {
    String op = text(json, "op");
    List<String> allowed = FIELDS.get(op);
    if (allowed == null) {
      throw HttpProblem.badRequest("op is get, put, delete, add or touch");
    }
    for (String name : json.propertyNames()) {
      String field =
          switch (name) {
            case "key_base64" -> "key";
            case "value_base64" -> "value";
            default -> name;
          };
      if (!field.equals("op") && !allowed.contains(field)) {
        throw HttpProblem.badRequest(op + " takes only " + String.join(", ", allowed));
      }
    }
    byte[] key = bytes(json, "key", "key_base64");
    long ttl =
        json.has("ttl") || op.equals("touch") ? RequestValues.ttlMillis(text(json, "ttl")) : 0;
    return switch (op) {
      case "get" -> KvRequest.Read.ofValue(key, KvRequest.INLINE_BYTES, Consistency.LINEARIZABLE);
      case "delete" -> Writes.delete(key, condition(json), flag(json, "return_value"));
      case "touch" -> Writes.touch(key, condition(json), ttl, flag(json, "return_value"));
      case "add" -> {
        long min = json.has("min") ? number(json, "min") : Long.MIN_VALUE;
        long max = json.has("max") ? number(json, "max") : Long.MAX_VALUE;
        yield Writes.add(key, number(json, "delta"), min, max, ttl);
      }
      default -> Writes.put(key, bytes(json, "value", "value_base64"), condition(json), ttl);
    };
  }

  private static Condition condition(JsonNode json) {
    boolean absent = flag(json, "if_absent");
    boolean present = flag(json, "if_present");
    boolean revision = json.has("if_revision");
    require(revision ? !absent && !present : !absent || !present, "expected one condition at most");
    if (revision) {
      return Conditions.revisionIs(number(json, "if_revision"));
    }
    return absent ? Conditions.ABSENT : present ? Conditions.PRESENT : Conditions.NONE;
  }

  private static byte[] bytes(JsonNode json, String name, String encodedName) {
    if (!json.has(encodedName)) {
      return JsonBody.utf8(text(json, name), name);
    }
    require(!json.has(name), "expected only one " + name);
    try {
      return Base64.getDecoder().decode(text(json, encodedName));
    } catch (IllegalArgumentException e) {
      throw HttpProblem.badRequest(encodedName + " is not base64");
    }
  }

  private static String text(JsonNode json, String name) {
    return field(json, name, JsonNode::isString, "a string").stringValue();
  }

  private static long number(JsonNode json, String name) {
    return field(json, name, n -> n.isInt() || n.isLong(), "a whole number").longValue();
  }

  private static boolean flag(JsonNode json, String name) {
    return json.has(name) && field(json, name, JsonNode::isBoolean, "true or false").booleanValue();
  }

  private static JsonNode field(JsonNode json, String name, Predicate<JsonNode> fits, String type) {
    JsonNode value = json.path(name);
    if (!fits.test(value)) {
      throw HttpProblem.badRequest(
          value.isMissingNode() ? name + " is missing" : "expected " + name + " to be " + type);
    }
    return value;
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw HttpProblem.badRequest(problem);
    }
  }
}
