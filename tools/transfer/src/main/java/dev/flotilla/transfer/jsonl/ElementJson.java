package dev.flotilla.transfer.jsonl;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.syntax.Floats;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.KeyType.Elements;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Converts the elements of a Redis collection to and from their JSON form in an export. Invalid
 * input causes an {@link IllegalArgumentException}.
 */
final class ElementJson {
  private static final Pattern ID = Pattern.compile("([0-9]+)-([0-9]+)");
  private static final double MAX_EXACT_INTEGER = 0x1p53;

  private static final String EXPIRES_AT = "expires_at_millis";
  private static final List<String> VALUE_PROPERTIES = List.of("value", "value_base64");
  private static final List<String> FIELD_PROPERTIES =
      List.of("field", "field_base64", "value", "value_base64", EXPIRES_AT);
  private static final List<String> SCORED_PROPERTIES = List.of("member", "member_base64", "score");
  private static final List<String> ENTRY_PROPERTIES = List.of("id", "fields");

  private ElementJson() {}

  static void addAll(ArrayNode array, List<? extends Element> elements) {
    for (Element element : elements) {
      switch (element) {
        case Element.Value(ByteString value) when value.isValidUtf8() ->
            array.add(value.toStringUtf8());
        case Element.Value(ByteString value) -> put(array.addObject(), "value", value);
        case Element.Field(ByteString name, ByteString value, long expiresAtMillis) -> {
          ObjectNode field = put(put(array.addObject(), "field", name), "value", value);
          if (expiresAtMillis != 0) {
            field.put(EXPIRES_AT, expiresAtMillis);
          }
        }
        case Element.Scored(ByteString member, double score) ->
            putScore(put(array.addObject(), "member", member), score);
        case Element.Entry(Id id, List<Element.Field> fields) ->
            addAll(array.addObject().put("id", id.toString()).putArray("fields"), fields);
        case Element.GroupElement ofGroup -> GroupJson.put(array.addObject(), ofGroup);
      }
    }
  }

  private static ObjectNode put(ObjectNode object, String name, ByteString bytes) {
    LineFields.put(object, name, bytes.toByteArray());
    return object;
  }

  private static void putScore(ObjectNode object, double score) {
    if (Double.isInfinite(score)) {
      object.put("score", score > 0 ? "inf" : "-inf");
    } else if (Math.abs(score) < MAX_EXACT_INTEGER
        && Double.compare(score, (double) (long) score) == 0) {
      object.put("score", (long) score);
    } else {
      object.put("score", score);
    }
  }

  /** Parses a list of elements. {@code name} is that of the JSON field, for error messages. */
  static List<Element> parse(Elements kind, String name, JsonNode json) {
    List<Element> elements = new ArrayList<>();
    if (kind == Elements.FIELDS && json.isObject()) {
      for (Map.Entry<String, JsonNode> field : json.properties()) {
        ObjectNode pair = JsonMapper.shared().createObjectNode().put("field", field.getKey());
        elements.add(parse(kind, name, elements.size(), pair.set("value", field.getValue())));
      }
    } else if (json.isArray()) {
      json.forEach(element -> elements.add(parse(kind, name, elements.size(), element)));
    } else {
      throw new IllegalArgumentException(
          json.isMissingNode()
              ? "it has no " + name
              : name + " is " + LineFields.describeType(json) + ", not an array");
    }
    return elements;
  }

  private static Element parse(Elements kind, String name, int index, JsonNode json) {
    try {
      return switch (kind) {
        case VALUES -> {
          JsonNode object =
              json.isObject() ? json : JsonMapper.shared().createObjectNode().set("value", json);
          yield new Element.Value(bytes(LineFields.normalize(object, VALUE_PROPERTIES), "value"));
        }
        case FIELDS -> {
          ObjectNode field = LineFields.normalize(json, FIELD_PROPERTIES);
          yield new Element.Field(bytes(field, "field"), bytes(field, "value"), parseExpiry(field));
        }
        case SCORED -> {
          ObjectNode scored = LineFields.normalize(json, SCORED_PROPERTIES);
          yield new Element.Scored(bytes(scored, "member"), score(scored.path("score")));
        }
        case ENTRIES ->
            GroupJson.isGroupElement(json)
                ? GroupJson.parse(json)
                : entry(LineFields.normalize(json, ENTRY_PROPERTIES));
      };
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("%s[%d]: %s".formatted(name, index, e.getMessage()), e);
    }
  }

  static ByteString bytes(ObjectNode object, String name) {
    return ByteString.copyFrom(LineFields.bytes(object, name));
  }

  private static long parseExpiry(ObjectNode field) {
    OptionalLong millis = LineFields.number(field, EXPIRES_AT);
    if (millis.orElse(Long.MAX_VALUE) < LineFields.MIN_PLAUSIBLE_MILLIS) {
      throw new IllegalArgumentException(
          EXPIRES_AT
              + " counts milliseconds since 1970; leave it out for a field that does not expire");
    }
    return millis.orElse(0);
  }

  private static double score(JsonNode score) {
    if (score.isMissingNode()) {
      throw new IllegalArgumentException("it has no score");
    }
    // Convert the score from text, so that a number outside the range of doubles is rejected, as in
    // ZADD. A JSON number that has already overflowed prints as "Infinity", which must not pass as
    // an intended infinite score.
    boolean isParsable =
        score.isString() || (score.isNumber() && !score.asString().contains("Inf"));
    return Floats.parse(ByteString.copyFromUtf8(isParsable ? score.asString() : ""))
        .orElseThrow(
            () -> new IllegalArgumentException("score is not a number such as 1.5 or \"-inf\""));
  }

  private static Element entry(ObjectNode entry) {
    List<Element> fields = parse(Elements.FIELDS, "fields", entry.path("fields"));
    if (fields.isEmpty()) {
      throw new IllegalArgumentException("an entry needs a field");
    }
    if (fields.stream().anyMatch(field -> ((Element.Field) field).expiresAtMillis() != 0)) {
      throw new IllegalArgumentException("the fields of an entry cannot expire");
    }
    return new Element.Entry(
        id(entry, "id"), fields.stream().map(Element.Field.class::cast).toList());
  }

  static Id id(ObjectNode object, String name) {
    JsonNode json = object.path(name);
    Matcher id = ID.matcher(json.isString() ? json.stringValue() : "");
    if (!id.matches()) {
      throw new IllegalArgumentException(
          json.isMissingNode() ? "it has no " + name : name + " is not like \"1700000000000-0\"");
    }
    try {
      return new Id(Long.parseUnsignedLong(id.group(1)), Long.parseUnsignedLong(id.group(2)));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(name + " has a number of more than 64 bits", e);
    }
  }
}
