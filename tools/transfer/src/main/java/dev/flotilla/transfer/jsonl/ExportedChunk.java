package dev.flotilla.transfer.jsonl;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A line of {@code flotilla export} that holds a chunk of a Redis collection's elements. Every line
 * repeats the key's name, type, revision and expiry. A line may also have the {@link ExportMarkers}
 * fields, by which an import detects a truncated export.
 *
 * @param offset the number of elements in the key's earlier lines
 * @param more whether the key continues on another line
 * @param header a stream's metadata on its last line, otherwise null
 * @param continued whether the next line has more of the last element, see {@link ElementPieces}
 */
record ExportedChunk(
    ByteString key,
    KeyType type,
    long offset,
    boolean more,
    List<Element> elements,
    @Nullable CollectionHeader header,
    long revision,
    OptionalLong expiresAtMillis,
    boolean continued) {
  private static final String CONTINUED = "continued";

  static final String MORE = "more";

  private static final List<String> FIELDS =
      Stream.concat(
              Stream.of(
                  "key",
                  "key_base64",
                  "type",
                  "offset",
                  MORE,
                  CONTINUED,
                  "elements",
                  "revision",
                  "expires_at_millis",
                  "ttl",
                  ExportMarkers.MARK,
                  ExportMarkers.REVISION,
                  ExportMarkers.TOTAL),
              HeaderJson.FIELDS.stream())
          .toList();

  /** Returns whether a line describes a collection rather than a string. */
  static boolean isChunk(JsonNode line) {
    return line.has("elements")
        || (line.has("type") && !line.path("type").asString("").equalsIgnoreCase("string"));
  }

  ObjectNode toJson() {
    ObjectNode line = JsonMapper.shared().createObjectNode();
    LineFields.put(line, "key", key.toByteArray());
    line.put("type", type.redisName());
    if (more || offset > 0) {
      // Pad with zeros, so that sorting an export's lines keeps a key's chunks in order.
      line.put("offset", String.format(Locale.ROOT, "%012d", offset));
    }
    if (more) {
      line.put(MORE, true);
    }
    if (continued) {
      line.put(CONTINUED, true);
    }
    ElementJson.addAll(line.putArray("elements"), elements);
    HeaderJson.put(line, header);
    line.put("revision", revision);
    expiresAtMillis.ifPresent(time -> line.put("expires_at_millis", time));
    return line;
  }

  /**
   * Parses a line, in which a {@code ttl} field is relative to {@code nowMillis}. Throws {@code
   * IllegalArgumentException} if the JSON is not a valid chunk.
   */
  static ExportedChunk parse(JsonNode json, long nowMillis) {
    boolean isStringPiece =
        json.path("type").asString("").equals("string")
            && (json.has(CONTINUED) || json.has("offset"));
    KeyType type = isStringPiece ? KeyType.STRING : type(json.path("type"));
    if (!json.has("elements")) {
      throw new IllegalArgumentException(
          "a %s needs elements; flotilla export prints them, a scan does not"
              .formatted(type.redisName()));
    }
    ObjectNode line = LineFields.normalize(json, FIELDS);
    List<Element> elements = ElementJson.parse(type.elements(), "elements", line.path("elements"));
    if (elements.isEmpty() && !type.hasHeader()) {
      throw new IllegalArgumentException("a " + type.redisName() + " needs at least one element");
    }
    if (line.has(MORE) && !line.path(MORE).isBoolean()) {
      throw new IllegalArgumentException(MORE + " is not true or false");
    }
    boolean continued = line.path(CONTINUED).asBoolean(false);
    boolean more = line.path(MORE).asBoolean(false);
    if (continued
        ? !more || elements.size() != 1
        : isStringPiece && (more || elements.size() > 1)) {
      throw new IllegalArgumentException("a piece has one element, and all but the last have more");
    }
    return new ExportedChunk(
        ByteString.copyFrom(LineFields.bytes(line, "key")),
        type,
        LineFields.number(line, "offset").orElse(0),
        more,
        elements,
        HeaderJson.parse(type, line),
        LineFields.number(line, "revision").orElse(0),
        LineFields.expiry(line, nowMillis),
        continued);
  }

  private static KeyType type(JsonNode name) {
    List<String> names = new ArrayList<>();
    for (KeyType type : KeyType.collections()) {
      if (type.redisName().equalsIgnoreCase(name.asString(""))) {
        return type;
      }
      names.add(type.redisName());
    }
    String last = names.removeLast();
    throw new IllegalArgumentException(
        "the type of elements must be " + String.join(", ", names) + " or " + last);
  }
}
