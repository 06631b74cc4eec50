package dev.flotilla.balancer.http;

import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.text.ParserMessages;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamLocation;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Reads and writes JSON documents. Frequent responses use {@link JsonBytes} instead. */
public final class JsonBody {
  private static final int MAX_NAME_CHARS = 40;

  private static final JsonMapper MAPPER = new JsonMapper();

  private JsonBody() {}

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  public static ArrayNode array() {
    return MAPPER.createArrayNode();
  }

  /** Converts a record, or a list of records, to JSON with the record components as fields. */
  public static JsonNode of(Object value) {
    return MAPPER.valueToTree(value);
  }

  public static byte[] bytes(ObjectNode json) {
    return MAPPER.writeValueAsBytes(json);
  }

  /**
   * Parses a JSON object into a tree, or fails with status 400. Use this only for small bodies,
   * because a tree can take fifty times the memory of the text.
   */
  public static JsonNode tree(byte[] body) {
    requireUtf8(body);
    JsonNode tree;
    try {
      tree = MAPPER.reader().with(StreamReadFeature.STRICT_DUPLICATE_DETECTION).readTree(body);
    } catch (JacksonException e) {
      throw HttpProblem.badRequest("the body is not well-formed JSON: " + describe(e));
    }
    if (!tree.isObject()) {
      throw HttpProblem.badRequest("the body must be a JSON object");
    }
    return tree;
  }

  /** Parses a JSON object of the named string fields. Anything else fails with status 400. */
  public static Map<String, String> strings(
      byte[] body, Set<String> required, Set<String> optional) {
    requireUtf8(body);
    Map<String, String> fields = new HashMap<>();
    // Streams the input: a JSON tree can take fifty times the memory of the text.
    try (JsonParser json = MAPPER.createParser(body)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw HttpProblem.badRequest("the body must be a JSON object");
      }
      while (json.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = json.currentName();
        if (!required.contains(name) && !optional.contains(name)) {
          throw HttpProblem.badRequest("there is no field " + truncate(name));
        }
        if (json.nextToken() != JsonToken.VALUE_STRING) {
          throw HttpProblem.badRequest("the field " + name + " must be a string");
        }
        String text = json.getString();
        utf8(text, name);
        if (fields.put(name, text) != null) {
          throw HttpProblem.badRequest("the field " + name + " is given twice");
        }
      }
      if (json.nextToken() != null) {
        throw HttpProblem.badRequest("something follows the JSON object");
      }
    } catch (JacksonException e) {
      throw HttpProblem.badRequest("the body is not well-formed JSON: " + describe(e));
    }
    for (String name : required) {
      if (!fields.containsKey(name)) {
        throw HttpProblem.badRequest("the field " + name + " is missing");
      }
    }
    return fields;
  }

  /**
   * Fails with status 400 unless the body is well-formed UTF-8. Accepting other encodings of the
   * same characters would map different byte sequences to the same key.
   */
  public static void requireUtf8(byte[] body) {
    if (!UnsafeByteOperations.unsafeWrap(body).isValidUtf8()) {
      throw HttpProblem.badRequest("the body is not UTF-8 text: " + describeInvalidByte(body));
    }
  }

  private static String describeInvalidByte(byte[] body) {
    ByteBuffer bytes = ByteBuffer.wrap(body);
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    CharBuffer ignored = CharBuffer.allocate(4_096);
    while (decoder.decode(bytes, ignored, true).isOverflow()) {
      ignored.clear();
    }
    int at = bytes.position();
    int line = 1;
    int lineStart = 0;
    for (int i = 0; i < at; i++) {
      if (body[i] == '\n') {
        line++;
        lineStart = i + 1;
      }
    }
    return "the byte 0x"
        + HexFormat.of().toHexDigits(body[at])
        + position(line, at - lineStart + 1);
  }

  /** Returns the cause and position of a parse error. Columns are counted in bytes. */
  public static String describe(JacksonException error) {
    String cause = ParserMessages.simplify(error.getOriginalMessage());
    TokenStreamLocation at = error.getLocation();
    return at == null || at.getLineNr() < 1
        ? cause
        : cause + position(at.getLineNr(), at.getColumnNr());
  }

  private static String position(int line, int column) {
    return ", at line " + line + ", column " + column;
  }

  /** Encodes a field's text as UTF-8. An unpaired surrogate fails with status 400. */
  public static byte[] utf8(String text, String name) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    // getBytes() replaces an unpaired surrogate by '?'. This round trip is many times faster than a
    // check with a CharsetEncoder.
    if (!new String(bytes, StandardCharsets.UTF_8).equals(text)) {
      throw HttpProblem.badRequest(name + " holds half a character: an unpaired surrogate");
    }
    return bytes;
  }

  public static String truncate(String name) {
    return name.length() > MAX_NAME_CHARS ? name.substring(0, MAX_NAME_CHARS) + "..." : name;
  }
}
