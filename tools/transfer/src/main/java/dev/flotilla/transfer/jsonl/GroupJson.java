package dev.flotilla.transfer.jsonl;

import dev.flotilla.redis.dump.Element;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Converts a Redis stream's consumer groups, consumers and pending entries to and from their JSON
 * form in an export. Invalid input causes an {@link IllegalArgumentException}.
 */
final class GroupJson {
  private static final List<String> GROUP_PROPERTIES =
      List.of("group", "group_base64", "last_id", "entries_read");
  private static final List<String> CONSUMER_PROPERTIES =
      List.of(
          "group",
          "group_base64",
          "consumer",
          "consumer_base64",
          "seen_at_millis",
          "active_at_millis");
  private static final List<String> PENDING_PROPERTIES =
      List.of(
          "group",
          "group_base64",
          "consumer",
          "consumer_base64",
          "pending",
          "delivered_at_millis",
          "deliveries");

  /** The value of an unknown count or an unset time, which is omitted from the JSON. */
  private static final long NONE = -1;

  private GroupJson() {}

  static void put(ObjectNode json, Element.GroupElement element) {
    LineFields.put(json, "group", element.group().toByteArray());
    switch (element) {
      case Element.Group group -> {
        json.put("last_id", group.lastId().toString());
        putUnlessNone(json, "entries_read", group.entriesRead());
      }
      case Element.Consumer consumer -> {
        LineFields.put(json, "consumer", consumer.name().toByteArray());
        json.put("seen_at_millis", consumer.seenAtMillis());
        putUnlessNone(json, "active_at_millis", consumer.activeAtMillis());
      }
      case Element.Pending pending -> {
        json.put("pending", pending.id().toString());
        LineFields.put(json, "consumer", pending.consumer().toByteArray());
        json.put("delivered_at_millis", pending.deliveredAtMillis());
        json.put("deliveries", pending.deliveries());
      }
    }
  }

  private static void putUnlessNone(ObjectNode json, String name, long value) {
    if (value != NONE) {
      json.put(name, value);
    }
  }

  static boolean isGroupElement(JsonNode json) {
    return has(json, "group");
  }

  private static boolean has(JsonNode json, String name) {
    return json.has(name) || json.has(name + "_base64");
  }

  static Element parse(JsonNode json) {
    if (json.has("pending")) {
      ObjectNode pending = LineFields.normalize(json, PENDING_PROPERTIES);
      return new Element.Pending(
          ElementJson.bytes(pending, "group"),
          ElementJson.id(pending, "pending"),
          ElementJson.bytes(pending, "consumer"),
          LineFields.number(pending, "delivered_at_millis").orElse(0),
          LineFields.number(pending, "deliveries").orElse(1));
    }
    if (has(json, "consumer")) {
      ObjectNode consumer = LineFields.normalize(json, CONSUMER_PROPERTIES);
      return new Element.Consumer(
          ElementJson.bytes(consumer, "group"),
          ElementJson.bytes(consumer, "consumer"),
          LineFields.number(consumer, "seen_at_millis").orElse(0),
          LineFields.number(consumer, "active_at_millis").orElse(NONE));
    }
    ObjectNode group = LineFields.normalize(json, GROUP_PROPERTIES);
    return new Element.Group(
        ElementJson.bytes(group, "group"),
        ElementJson.id(group, "last_id"),
        LineFields.number(group, "entries_read").orElse(NONE));
  }
}
