package dev.flotilla.balancer.api;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.RequestValues;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.Refusals;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Check;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Read;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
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
 * Parses a batch or a transaction: {@code {"ops":[{"op":"put","key":"a","value":"1"}, ...]}}. Keys
 * and values are text, or base64 in {@code key_base64} and {@code value_base64}. If any operation
 * is invalid, the whole request is refused and nothing is executed.
 *
 * <p>Besides {@code get}, {@code put} and {@code delete}, {@code add} increments a counter, {@code
 * touch} sets a TTL, and {@code check} only tests a condition.
 */
enum OperationParser {
  BATCH("batch", "get, put, delete, add or touch"),
  TRANSACTION("transaction", "get, put, delete, add, touch or check");

  static final int MAX_BYTES = 8 << 20;
  private static final int MAX_OPERATIONS = TxnLimits.MAX_PUBLIC_OPS;

  /** Unlike {@code if_revision}, this condition also detects a change of the expiry. */
  private static final String CHANGE_REVISION = "if_change_revision";

  /**
   * The parser's limits. The token count suffices for any valid batch, and bounds memory: a JSON
   * tree can be fifty times as large as its text.
   */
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
          "put",
              List.of("key", "value", "ttl", "keep_ttl", "if_revision", "if_absent", "if_present"),
          "delete", List.of("key", "if_revision", "if_present", "return_value"),
          "touch", List.of("key", "ttl", "if_revision", "if_present", "return_value"),
          "add", List.of("key", "delta", "min", "max", "ttl"));

  /** The fields that each operation of a transaction takes besides {@code op}. */
  private static final Map<String, List<String>> TRANSACTION_FIELDS =
      Map.of(
          "get", fieldsPlus("get", CHANGE_REVISION),
          "put", fieldsPlus("put", CHANGE_REVISION),
          "delete", fieldsPlus("delete", CHANGE_REVISION),
          "touch", fieldsPlus("touch", CHANGE_REVISION),
          "add", fieldsPlus("add", CHANGE_REVISION),
          "check", List.of("key", "if_revision", "if_absent", "if_present", CHANGE_REVISION));

  private final String requestName;
  private final String allowedOps;

  OperationParser(String requestName, String allowedOps) {
    this.requestName = requestName;
    this.allowedOps = allowedOps;
  }

  private static List<String> fieldsPlus(String op, String... more) {
    return Stream.concat(FIELDS.getOrDefault(op, List.of()).stream(), Stream.of(more)).toList();
  }

  /** Fails with status 400 or 415 unless the request is JSON and has no HTTP preconditions. */
  void checkHeaders(WebRequest request) {
    String type = request.header("Content-Type");
    if (type == null || !type.toLowerCase(Locale.ROOT).startsWith(WebResponse.JSON)) {
      throw HttpProblem.refused(
          415, "UNSUPPORTED_MEDIA_TYPE", "a " + requestName + " is " + WebResponse.JSON);
    }
    request.requireUnconditional();
  }

  /**
   * Parses a batch. A get omits a value above {@code SMALL_RESPONSE_BYTES} for a second read.
   *
   * @throws HttpProblem with status 400 if the body is invalid, or 413 for too many operations
   */
  static List<KvRequest> batch(byte[] body) {
    return BATCH.parse(
        body,
        (op, json) ->
            op.equals("get")
                ? KvRequest.Read.ofValue(
                    key(json), KvRequest.SMALL_RESPONSE_BYTES, Consistency.LINEARIZABLE)
                : write(op, json));
  }

  /** Parses a transaction. Fails with status 400 if invalid, or 413 for too many operations. */
  static KvRequest.Txn transaction(byte[] body) {
    return new KvRequest.Txn(TRANSACTION.parse(body, OperationParser::transactionCommand));
  }

  private <T> List<T> parse(byte[] body, BiFunction<String, JsonNode, T> operation) {
    JsonBody.requireUtf8(body);
    try (JsonParser parser = JSON.createParser(body)) {
      require(
          parser.nextToken() == JsonToken.START_OBJECT, "expected an object with the field ops");
      require(
          "ops".equals(parser.nextName()), "a " + requestName + " has the field ops and no other");
      require(parser.nextToken() == JsonToken.START_ARRAY, "expected ops to be an array");
      List<T> operations = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        int index = operations.size();
        if (index == MAX_OPERATIONS) {
          throw withOperationIndex(
              HttpProblem.tooLarge(
                  "a " + requestName + " has " + MAX_OPERATIONS + " operations at most"),
              index);
        }
        if (!parser.isExpectedStartObjectToken()) {
          throw withOperationIndex(
              HttpProblem.badRequest("expected an operation to be an object"), index);
        }
        try {
          JsonNode json = JSON.readTree(parser);
          operations.add(operation.apply(checkedOp(json), json));
        } catch (HttpProblem e) {
          throw this == BATCH
              ? HttpProblem.badRequest(e.detail() + ", in operation " + index)
              : withOperationIndex(e, index);
        }
      }
      require(parser.nextToken() == JsonToken.END_OBJECT, "expected nothing after ops");
      require(parser.nextToken() == null, "something follows the " + requestName);
      return operations;
    } catch (JacksonException e) {
      throw HttpProblem.badRequest(
          "the " + requestName + " is not well-formed JSON: " + JsonBody.describe(e));
    }
  }

  /** Adds the offending operation's index to a transaction's error, but not to a batch's. */
  private HttpProblem withOperationIndex(HttpProblem problem, int index) {
    return this == BATCH
        ? problem
        : problem.ofOperation(index, Refusals.reason(index, problem.detail()));
  }

  /** Returns the operation's name, after checking that all of its fields are allowed. */
  private String checkedOp(JsonNode json) {
    String op = text(json, "op");
    List<String> allowed = (this == BATCH ? FIELDS : TRANSACTION_FIELDS).get(op);
    if (allowed == null) {
      throw HttpProblem.badRequest("op is " + allowedOps);
    }
    for (String name : json.propertyNames()) {
      String field =
          switch (name) {
            case "key_base64" -> "key";
            case "value_base64" -> "value";
            default -> name;
          };
      if (!field.equals("op") && !allowed.contains(field)) {
        String subject =
            this == BATCH ? op : op + " has no field " + JsonBody.truncate(name) + "; it";
        throw HttpProblem.badRequest(subject + " takes only " + String.join(", ", allowed));
      }
    }
    return op;
  }

  private static Command transactionCommand(String op, JsonNode json) {
    if (op.equals("get")) {
      Read.Builder read = Read.newBuilder().setKey(unsafeWrap(key(json)));
      if (json.has(CHANGE_REVISION)) {
        read.setCondition(condition(json));
      }
      return Command.newBuilder().setRead(read).build();
    }
    if (op.equals("check")) {
      Check.Builder check =
          Check.newBuilder().setKey(unsafeWrap(key(json))).setCondition(condition(json));
      require(
          !check.getCondition().equals(Conditions.NONE),
          "check needs a condition that is not false");
      return Command.newBuilder().setCheck(check).build();
    }
    Command write = write(op, json).message();
    return write.hasAdd() && json.has(CHANGE_REVISION)
        ? Command.newBuilder()
            .setAdd(write.getAdd().toBuilder().setCondition(condition(json)))
            .build()
        : write;
  }

  private static KvRequest.Write write(String op, JsonNode json) {
    byte[] key = key(json);
    long ttl = json.has("ttl") || op.equals("touch") ? ttlMillis(json) : 0;
    return switch (op) {
      case "delete" -> Writes.delete(key, condition(json), flag(json, "return_value"));
      case "touch" -> Writes.touch(key, condition(json), ttl, flag(json, "return_value"));
      case "add" -> {
        long min = json.has("min") ? number(json, "min") : Long.MIN_VALUE;
        long max = json.has("max") ? number(json, "max") : Long.MAX_VALUE;
        yield Writes.add(key, number(json, "delta"), min, max, ttl);
      }
      default ->
          Writes.put(
              key,
              bytes(json, "value", "value_base64"),
              condition(json),
              ttl,
              flag(json, "keep_ttl"));
    };
  }

  /** Parses the {@code ttl} field as text, so that a number's error reports the missing unit. */
  private static long ttlMillis(JsonNode json) {
    JsonNode ttl = json.path("ttl");
    return RequestValues.ttlMillis(ttl.isNumber() ? ttl.toString() : text(json, "ttl"));
  }

  private static Condition condition(JsonNode json) {
    boolean absent = flag(json, "if_absent");
    boolean present = flag(json, "if_present");
    boolean revision = json.has("if_revision");
    boolean change = json.has(CHANGE_REVISION);
    int count = (absent ? 1 : 0) + (present ? 1 : 0) + (revision ? 1 : 0) + (change ? 1 : 0);
    require(count <= 1, "expected one condition at most");
    if (change) {
      long changeRevision = number(json, CHANGE_REVISION);
      require(changeRevision >= 0, CHANGE_REVISION + " is 0 or more");
      return Conditions.changeRevisionIs(changeRevision);
    }
    if (revision) {
      return Conditions.revisionIs(number(json, "if_revision"));
    }
    return absent ? Conditions.ABSENT : present ? Conditions.PRESENT : Conditions.NONE;
  }

  private static byte[] key(JsonNode json) {
    return bytes(json, "key", "key_base64");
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

  private static JsonNode field(
      JsonNode json, String name, Predicate<JsonNode> hasType, String type) {
    JsonNode value = json.path(name);
    if (!hasType.test(value)) {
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
