package dev.flotilla.launcher.data;

import dev.flotilla.client.Request;
import dev.flotilla.launcher.terminal.OneLine;
import dev.flotilla.server.config.DidYouMean;
import dev.flotilla.server.json.Json;
import dev.flotilla.text.Durations;
import dev.flotilla.text.InvalidValueException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * One line of {@code flotilla export}. Field names match the REST API: {@code key} and {@code
 * value} ({@code key_base64} and {@code value_base64} if not UTF-8), {@code revision}, and {@code
 * expires_at_millis} for a key that expires. {@link ExportMarks} adds two more.
 *
 * <p>The lines of {@code flotilla scan} and {@code get} with {@code -o json} are read too. They
 * spell their fields in camel case.
 *
 * @param revision 0 = none
 * @param expiresAtMillis empty = never
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record ExportedKey(byte[] key, byte[] value, long revision, OptionalLong expiresAtMillis) {
  private static final List<String> FIELDS =
      List.of(
          "key",
          "key_base64",
          "value",
          "value_base64",
          "revision",
          "expires_at_millis",
          "ttl",
          "size",
          "group",
          ExportMarks.MARK,
          ExportMarks.TOTAL);

  private static final Map<String, String> SPELLINGS =
      Map.of(
          "keyBase64", "key_base64",
          "valueBase64", "value_base64",
          "expiresAtMillis", "expires_at_millis");

  static ExportedKey of(byte[] key, byte[] value, long revision, Optional<Instant> expiresAt) {
    return new ExportedKey(
        key, value, revision, expiresAt.stream().mapToLong(Instant::toEpochMilli).findAny());
  }

  ObjectNode toJson() {
    ObjectNode line = Json.MAPPER.createObjectNode();
    put(line, "key", key);
    put(line, "value", value);
    line.put("revision", revision);
    expiresAtMillis.ifPresent(time -> line.put("expires_at_millis", time));
    return line;
  }

  private static void put(ObjectNode line, String name, byte[] bytes) {
    OneLine.utf8(bytes)
        .ifPresentOrElse(
            text -> line.put(name, text),
            () -> line.put(name + "_base64", Base64.getEncoder().encodeToString(bytes)));
  }

  /** The write that restores the key; empty if the key has expired. */
  Optional<Request.Put> request(long nowMillis) {
    Request.Put put = Request.put(key, value).restoreRevision(revision);
    if (expiresAtMillis.isEmpty()) {
      return Optional.of(put);
    }
    long atMillis = expiresAtMillis.getAsLong();
    return atMillis <= nowMillis
        ? Optional.empty()
        : Optional.of(put.ttl(Duration.ofMillis(atMillis - nowMillis)));
  }

  /**
   * @param nowMillis from when a {@code ttl} counts
   * @throws IllegalArgumentException when the JSON is not an exported key
   */
  static ExportedKey parse(JsonNode json, long nowMillis) {
    ObjectNode line = knownFields(json);
    byte[] key = bytes(line, "key");
    if (line.has("size") && !line.has("value") && !line.has("value_base64")) {
      throw new IllegalArgumentException(
          "it has no value; a scan lists values only with --values, and only up to 64 KiB");
    }
    return new ExportedKey(
        key, bytes(line, "value"), number(line, "revision").orElse(0), expiry(line, nowMillis));
  }

  private static ObjectNode knownFields(JsonNode json) {
    if (!json.isObject()) {
      throw new IllegalArgumentException("expected an object, found " + kind(json));
    }
    ObjectNode line = Json.MAPPER.createObjectNode();
    for (Map.Entry<String, JsonNode> field : json.properties()) {
      String name = SPELLINGS.getOrDefault(field.getKey(), field.getKey());
      if (!FIELDS.contains(name)) {
        throw new IllegalArgumentException(
            "there is no field "
                + OneLine.printable(OneLine.shortened(name))
                + DidYouMean.hint(OneLine.shortened(name), FIELDS));
      }
      if (line.replace(name, field.getValue()) != null) {
        throw new IllegalArgumentException(name + " is given twice");
      }
    }
    return line;
  }

  private static OptionalLong expiry(ObjectNode line, long nowMillis) {
    if (!line.has("ttl")) {
      return number(line, "expires_at_millis");
    }
    if (line.has("expires_at_millis")) {
      throw new IllegalArgumentException("it has both ttl and expires_at_millis");
    }
    try {
      return OptionalLong.of(nowMillis + Durations.parseTtlMillis(text(line, "ttl")));
    } catch (InvalidValueException e) {
      throw new IllegalArgumentException(
          "ttl is not a duration such as 30s, 2h or 7d, " + e.found(), e);
    }
  }

  /** Digits in quotes count too: {@code flotilla get} prints its revision so. */
  private static OptionalLong number(ObjectNode line, String name) {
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

  private static byte[] bytes(ObjectNode line, String name) {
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

  private static String text(ObjectNode line, String name) {
    JsonNode text = line.path(name);
    if (!text.isString()) {
      throw new IllegalArgumentException(name + " is " + kind(text) + ", not a string in quotes");
    }
    return text.stringValue();
  }

  private static String kind(JsonNode json) {
    return switch (json.getNodeType()) {
      case NUMBER -> "a number";
      case STRING -> "a string";
      case ARRAY -> "an array";
      case OBJECT -> "an object";
      default -> json.toString();
    };
  }
}
