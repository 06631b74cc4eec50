package dev.flotilla.transfer.jsonl;

import java.util.List;
import java.util.OptionalLong;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A line of {@code flotilla export} that holds a string key. Field names match the REST API: {@code
 * key} and {@code value} ({@code key_base64} and {@code value_base64} if not UTF-8), {@code
 * revision} (0 if unknown), and {@code expires_at_millis} for a key that expires. {@link
 * ExportMarkers} adds two fields. The output of {@code flotilla scan} and {@code get} with {@code
 * -o json}, which uses camel case, is accepted too.
 */
@SuppressWarnings("ArrayRecordComponent") // instances are never compared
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
          "type",
          "group",
          ExportMarkers.MARK,
          ExportMarkers.REVISION,
          ExportMarkers.TOTAL);

  void writeFields(JsonGenerator line) {
    LineFields.write(line, "key", key);
    LineFields.write(line, "value", value);
    line.writeNumberProperty("revision", revision);
    expiresAtMillis.ifPresent(time -> line.writeNumberProperty("expires_at_millis", time));
  }

  /**
   * Parses a line, in which a {@code ttl} field is relative to {@code nowMillis}. Throws {@code
   * IllegalArgumentException} if the JSON is not an exported key.
   */
  static ExportedKey parse(JsonNode json, long nowMillis) {
    ObjectNode line = LineFields.normalize(json, FIELDS);
    byte[] key = LineFields.bytes(line, "key");
    if (line.has("size") && !line.has("value") && !line.has("value_base64")) {
      throw new IllegalArgumentException("it has no value; a scan lists values only with --values");
    }
    return new ExportedKey(
        key,
        LineFields.bytes(line, "value"),
        LineFields.number(line, "revision").orElse(0),
        LineFields.expiry(line, nowMillis));
  }
}
