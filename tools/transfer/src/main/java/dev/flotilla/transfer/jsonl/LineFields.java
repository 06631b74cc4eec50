package dev.flotilla.transfer.jsonl;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.text.DidYouMean;
import dev.flotilla.common.text.Durations;
import dev.flotilla.common.text.InvalidValueException;
import dev.flotilla.common.text.OneLine;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reads and writes the fields of a line in a JSON Lines export. Invalid input causes an {@link
 * IllegalArgumentException}.
 */
final class LineFields {
  /**
   * The threshold below which a timestamp was probably given in seconds by mistake. The value is in
   * 1973 as milliseconds, and in the year 5138 as seconds.
   */
  static final long MIN_PLAUSIBLE_MILLIS = 100_000_000_000L;

  private static final Map<String, String> ALIASES =
      Map.of(
          "keyBase64", "key_base64",
          "valueBase64", "value_base64",
          "expiresAtMillis", "expires_at_millis");

  private LineFields() {}

  static void put(ObjectNode line, String name, byte[] bytes) {
    OneLine.utf8(bytes)
        .ifPresentOrElse(
            text -> line.put(name, text),
            () -> line.put(name + "_base64", Base64.getEncoder().encodeToString(bytes)));
  }

  /** Like {@link #put}, but without decoding UTF-8, which would take half of an export's time. */
  static void write(JsonGenerator line, String name, byte[] bytes) {
    if (UnsafeByteOperations.unsafeWrap(bytes).isValidUtf8()) {
      line.writeName(name).writeUTF8String(bytes, 0, bytes.length);
    } else {
      line.writeStringProperty(name + "_base64", Base64.getEncoder().encodeToString(bytes));
    }
  }

  /** Returns a copy with canonical field names, and rejects unknown or duplicate fields. */
  static ObjectNode normalize(JsonNode json, List<String> names) {
    if (!json.isObject()) {
      throw new IllegalArgumentException("expected an object, found " + describeType(json));
    }
    ObjectNode line = JsonMapper.shared().createObjectNode();
    for (Map.Entry<String, JsonNode> field : json.properties()) {
      String name = ALIASES.getOrDefault(field.getKey(), field.getKey());
      if (!names.contains(name) && (json.has("op") || json.has("ops"))) {
        throw new IllegalArgumentException(
            "it has an operation, which flotilla batch --json and flotilla txn read");
      }
      if (!names.contains(name)) {
        throw new IllegalArgumentException(
            "there is no field "
                + OneLine.printable(OneLine.abbreviate(name))
                + DidYouMean.hint(OneLine.abbreviate(name), names));
      }
      if (line.replace(name, field.getValue()) != null) {
        throw new IllegalArgumentException(name + " is given twice");
      }
    }
    return line;
  }

  static OptionalLong expiry(ObjectNode line, long nowMillis) {
    if (!line.has("ttl")) {
      return number(line, "expires_at_millis");
    }
    if (line.has("expires_at_millis")) {
      throw new IllegalArgumentException("it has both ttl and expires_at_millis");
    }
    JsonNode ttl = line.path("ttl");
    // In Redis and memcached, these values mean that a key does not expire.
    if (ttl.isNull() || ttl.asString("").matches("0|-1")) {
      throw new IllegalArgumentException(
          "ttl is " + ttl + "; leave it out for a key that does not expire");
    }
    try {
      // The duration parser rejects a bare number, with a message that points out the missing unit.
      String text = ttl.isNumber() ? ttl.toString() : text(line, "ttl");
      return OptionalLong.of(nowMillis + Durations.parseTtlMillis(text));
    } catch (InvalidValueException e) {
      throw new IllegalArgumentException(
          "ttl is not a duration such as 30s, 2h or 7d, " + e.inputDescription(), e);
    }
  }

  /**
   * Parses an optional integer field. Quoted digits are accepted, because {@code flotilla get}
   * prints revisions that way.
   */
  static OptionalLong number(ObjectNode line, String name) {
    JsonNode number = line.path(name);
    if (number.isMissingNode()) {
      return OptionalLong.empty();
    }
    String digits = number.isIntegralNumber() || number.isString() ? number.asString() : "";
    try {
      return OptionalLong.of(Long.parseLong(digits));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(name + " is not a whole number of 64 bits", e);
    }
  }

  static byte[] bytes(ObjectNode line, String name) {
    String encoded = name + "_base64";
    if (line.has(name) == line.has(encoded)) {
      throw new IllegalArgumentException(
          line.has(name) ? "it has both " + name + " and " + encoded : "it has no " + name);
    }
    String text = text(line, line.has(name) ? name : encoded);
    if (line.has(name)) {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      if (!new String(bytes, StandardCharsets.UTF_8).equals(text)) {
        throw new IllegalArgumentException(
            name + " has half of a surrogate pair; " + encoded + " takes any bytes");
      }
      return bytes;
    }
    try {
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(encoded + " is not Base64", e);
    }
  }

  static String text(ObjectNode line, String name) {
    JsonNode text = line.path(name);
    if (!text.isString()) {
      throw new IllegalArgumentException(
          name + " is " + describeType(text) + ", not a string in quotes");
    }
    return text.stringValue();
  }

  static String describeType(JsonNode json) {
    return switch (json.getNodeType()) {
      case NUMBER -> "a number";
      case STRING -> "a string";
      case ARRAY -> "an array";
      case OBJECT -> "an object";
      default -> json.toString();
    };
  }
}
