package dev.flotilla.balancer.api;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.client.routing.KvRequest;
import dev.flotilla.client.routing.KvRequest.Consistency;
import dev.flotilla.client.routing.KvRequest.Precondition;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses a batch: {@code {"ops":[{"op":"put","key":"a","value":"1"}, ...]}}. Keys and values are
 * text, or base64 in {@code key_base64} and {@code value_base64}. If any operation is invalid, the
 * whole batch is refused and nothing is executed.
 */
final class BatchParser {
  private final KvCalls calls;
  private final JsonFactory json;

  private static final int MAX_OPERATIONS = 1_000;

  /** The fields that each operation takes besides {@code op}. */
  private static final Map<String, Set<String>> FIELDS =
      Map.of(
          "get", Set.of("key"),
          "put", Set.of("key", "value", "ttl", "if_revision", "if_absent", "if_present"),
          "delete", Set.of("key", "if_revision", "if_present", "return_value"),
          "touch", Set.of("key", "ttl", "if_revision", "if_present", "return_value"),
          "add", Set.of("key", "delta", "min", "max", "ttl"));

  BatchParser(KvCalls calls, int maxBytes) {
    this.calls = calls;
    this.json =
        JsonFactory.builder()
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .streamReadConstraints(
                StreamReadConstraints.builder()
                    .maxNestingDepth(8)
                    .maxStringLength(maxBytes)
                    .build())
            .build();
  }

  /**
   * @throws HttpProblem 400 or 413
   */
  List<KvRequest> parse(byte[] body) {
    JsonBody.requireUtf8(body);
    try (JsonParser parser = json.createParser(ObjectReadContext.empty(), body)) {
      expect(parser.nextToken(), JsonToken.START_OBJECT, "an object with the field ops");
      expect(parser.nextToken(), JsonToken.PROPERTY_NAME, "the field ops");
      if (!"ops".equals(parser.currentName())) {
        throw HttpProblem.badRequest("a batch has the field ops and no other");
      }
      expect(parser.nextToken(), JsonToken.START_ARRAY, "ops to be an array");
      List<KvRequest> requests = new ArrayList<>();
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        if (requests.size() == MAX_OPERATIONS) {
          throw HttpProblem.tooLarge("a batch has " + MAX_OPERATIONS + " operations at most");
        }
        expect(parser.currentToken(), JsonToken.START_OBJECT, "an operation to be an object");
        requests.add(operation(parser, requests.size()));
      }
      expect(parser.nextToken(), JsonToken.END_OBJECT, "nothing after ops");
      if (parser.nextToken() != null) {
        throw HttpProblem.badRequest("something follows the batch");
      }
      return requests;
    } catch (JacksonException e) {
      throw HttpProblem.badRequest("the batch is not well-formed JSON");
    }
  }

  private KvRequest operation(JsonParser parser, int number) {
    Fields fields = new Fields();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      JsonToken token = parser.nextToken();
      if (!name.equals("op")) {
        fields.given.add(name.replace("_base64", ""));
      }
      switch (name) {
        case "op" -> fields.op = text(parser, token, name);
        case "key" -> fields.setKey(bytes(parser, token, name));
        case "key_base64" -> fields.setKey(base64(parser, token, name));
        case "value" -> fields.setValue(bytes(parser, token, name));
        case "value_base64" -> fields.setValue(base64(parser, token, name));
        case "ttl" -> fields.ttlMillis = Durations.ttlMillis(text(parser, token, name));
        case "delta" -> fields.delta = number(parser, token, name);
        case "min" -> fields.min = number(parser, token, name);
        case "max" -> fields.max = number(parser, token, name);
        case "return_value" -> fields.returnValue = flag(token, name);
        case "if_revision" ->
            fields.require(new Precondition.RevisionIs(number(parser, token, name)));
        case "if_absent" -> fields.requireIf(flag(token, name), Precondition.ABSENT);
        case "if_present" -> fields.requireIf(flag(token, name), Precondition.PRESENT);
        default -> throw HttpProblem.badRequest("operation " + number + " has an unknown field");
      }
    }
    KvRequest request = fields.toRequest(number);
    calls.check(request);
    return request;
  }

  private static void expect(@Nullable JsonToken token, JsonToken wanted, String what) {
    if (token != wanted) {
      throw HttpProblem.badRequest("expected " + what);
    }
  }

  private static String text(JsonParser parser, JsonToken token, String name) {
    expect(token, JsonToken.VALUE_STRING, name + " to be a string");
    return parser.getString();
  }

  private static byte[] bytes(JsonParser parser, JsonToken token, String name) {
    return JsonBody.utf8(text(parser, token, name), name);
  }

  private static byte[] base64(JsonParser parser, JsonToken token, String name) {
    try {
      return Base64.getDecoder().decode(text(parser, token, name));
    } catch (IllegalArgumentException e) {
      throw HttpProblem.badRequest(name + " is not base64");
    }
  }

  private static long number(JsonParser parser, JsonToken token, String name) {
    expect(token, JsonToken.VALUE_NUMBER_INT, name + " to be a whole number");
    return parser.getLongValue();
  }

  private static boolean flag(JsonToken token, String name) {
    if (token != JsonToken.VALUE_TRUE && token != JsonToken.VALUE_FALSE) {
      throw HttpProblem.badRequest(name + " is true or false");
    }
    return token == JsonToken.VALUE_TRUE;
  }

  private static final class Fields {
    /** Names of the fields other than op, without the ending _base64. */
    final Set<String> given = new HashSet<>();

    @Nullable String op;
    byte @Nullable [] key;
    byte @Nullable [] value;
    @Nullable Long ttlMillis;
    @Nullable Long delta;
    long min = Long.MIN_VALUE;
    long max = Long.MAX_VALUE;
    boolean returnValue;
    Precondition precondition = Precondition.NONE;

    void setKey(byte[] bytes) {
      if (key != null) {
        throw HttpProblem.badRequest("an operation has one key");
      }
      key = bytes;
    }

    void setValue(byte[] bytes) {
      if (value != null) {
        throw HttpProblem.badRequest("an operation has one value");
      }
      value = bytes;
    }

    void require(Precondition wanted) {
      if (!(precondition instanceof Precondition.None)) {
        throw HttpProblem.badRequest("an operation has one condition at most");
      }
      precondition = wanted;
    }

    void requireIf(boolean required, Precondition wanted) {
      if (required) {
        require(wanted);
      }
    }

    KvRequest toRequest(int number) {
      if (op == null || key == null) {
        throw HttpProblem.badRequest("operation " + number + " lacks op or key");
      }
      Set<String> allowed = FIELDS.get(op);
      if (allowed == null) {
        throw HttpProblem.badRequest(
            "op is get, put, delete, add or touch, in operation " + number);
      }
      if (!allowed.containsAll(given)) {
        throw HttpProblem.badRequest(
            op + " takes only " + String.join(", ", allowed) + ", in operation " + number);
      }
      long ttl = ttlMillis == null ? 0 : ttlMillis;
      return switch (op) {
        case "get" -> new KvRequest.Get(key, KvRequest.Get.INLINE_BYTES, Consistency.LINEARIZABLE);
        case "delete" -> new KvRequest.Delete(key, precondition, returnValue);
        case "touch" ->
            new KvRequest.Touch(key, precondition, required(ttlMillis, "ttl", number), returnValue);
        case "add" -> new KvRequest.Add(key, required(delta, "delta", number), min, max, ttl);
        default -> new KvRequest.Put(key, required(value, "value", number), precondition, ttl);
      };
    }

    private static <T> T required(@Nullable T field, String name, int number) {
      if (field == null) {
        throw HttpProblem.badRequest("operation " + number + " lacks " + name);
      }
      return field;
    }
  }
}
