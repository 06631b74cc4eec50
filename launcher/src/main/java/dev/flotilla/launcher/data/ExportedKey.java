package dev.flotilla.launcher.data;

import dev.flotilla.client.Request;
import dev.flotilla.server.json.Json;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * One line of {@code flotilla export}. Field names match the REST API: {@code key} and {@code
 * value} ({@code key_base64} and {@code value_base64} if not UTF-8), {@code revision}, and {@code
 * expires_at_millis} for a key that expires.
 */
final class ExportedKey {
  private ExportedKey() {}

  /**
   * @param expiresAt empty = never
   * @return a JSON object and a line end
   */
  static byte[] line(byte[] key, byte[] value, long revision, Optional<Instant> expiresAt) {
    ObjectNode line = Json.MAPPER.createObjectNode();
    put(line, "key", key);
    put(line, "value", value);
    line.put("revision", revision);
    expiresAt.ifPresent(time -> line.put("expires_at_millis", time.toEpochMilli()));
    return (line + "\n").getBytes(StandardCharsets.UTF_8);
  }

  private static void put(ObjectNode line, String name, byte[] bytes) {
    OneLine.utf8(bytes)
        .ifPresentOrElse(
            text -> line.put(name, text),
            () -> line.put(name + "_base64", Base64.getEncoder().encodeToString(bytes)));
  }

  /**
   * The write that restores the key; empty if the key has expired.
   *
   * @throws IllegalArgumentException when the object is not an exported key
   */
  static Optional<Request.Put> request(JsonNode line, long nowMillis) {
    Request.Put put = Request.put(bytes(line, "key"), bytes(line, "value"));
    JsonNode revision = line.path("revision");
    if (revision.isIntegralNumber()) {
      put = put.restoreRevision(revision.longValue());
    } else if (!revision.isMissingNode()) {
      throw new IllegalArgumentException("revision is not a whole number");
    }
    JsonNode expires = line.path("expires_at_millis");
    if (expires.isMissingNode()) {
      return Optional.of(put);
    }
    if (!expires.isIntegralNumber()) {
      throw new IllegalArgumentException("expires_at_millis is not a whole number");
    }
    long atMillis = expires.longValue();
    return atMillis <= nowMillis
        ? Optional.empty()
        : Optional.of(put.ttl(Duration.ofMillis(atMillis - nowMillis)));
  }

  static byte[] bytes(JsonNode line, String name) {
    JsonNode text = line.path(name);
    if (text.isString()) {
      return text.stringValue().getBytes(StandardCharsets.UTF_8);
    }
    JsonNode base64 = line.path(name + "_base64");
    if (!base64.isString()) {
      throw new IllegalArgumentException("it has no " + name);
    }
    return Base64.getDecoder().decode(base64.stringValue());
  }
}
