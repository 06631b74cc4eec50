package dev.flotilla.balancer.operator;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;

/**
 * Reads the fields of a small JSON object without type coercion, so neither {@code "2"} nor {@code
 * 2.5} is accepted as an integer. A null field counts as absent. Every method throws an {@link
 * HttpProblem} with status 400 for invalid input.
 */
final class JsonFields {
  private final JsonNode object;

  JsonFields(byte[] body, Set<String> known) {
    object = JsonBody.tree(body);
    for (String name : object.propertyNames()) {
      if (!known.contains(name)) {
        throw HttpProblem.badRequest("there is no field " + JsonBody.truncate(name));
      }
    }
  }

  JsonFields require(String name) {
    if (!object.hasNonNull(name)) {
      throw HttpProblem.badRequest("the field " + name + " is missing");
    }
    return this;
  }

  String text(String name, String defaultValue) {
    return has(name, JsonNode::isString, "a string") ? object.get(name).asString() : defaultValue;
  }

  int number(String name, int defaultValue) {
    return has(name, JsonNode::isInt, "a whole number") ? object.get(name).asInt() : defaultValue;
  }

  long longNumber(String name, long defaultValue) {
    Predicate<JsonNode> isLong = number -> number.isInt() || number.isLong();
    return has(name, isLong, "a whole number") ? object.get(name).asLong() : defaultValue;
  }

  boolean flag(String name) {
    return has(name, JsonNode::isBoolean, "true or false") && object.get(name).asBoolean();
  }

  List<String> texts(String name) {
    Predicate<JsonNode> isTexts =
        list -> list.isArray() && list.valueStream().allMatch(JsonNode::isString);
    return has(name, isTexts, "a list of strings")
        ? object.get(name).valueStream().map(JsonNode::asString).toList()
        : List.of();
  }

  /** Returns all fields as strings, for settings that are parsed as an operator types them. */
  Map<String, String> scalars() {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String name : object.propertyNames()) {
      if (has(name, JsonNode::isValueNode, "a string, a number or a boolean")) {
        fields.put(name, object.get(name).asString());
      }
    }
    return fields;
  }

  private boolean has(String name, Predicate<JsonNode> type, String expected) {
    if (object.hasNonNull(name) && !type.test(object.get(name))) {
      throw HttpProblem.badRequest("the field " + name + " must be " + expected);
    }
    return object.hasNonNull(name);
  }
}
