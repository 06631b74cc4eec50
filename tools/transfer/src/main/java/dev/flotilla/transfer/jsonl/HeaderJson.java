package dev.flotilla.transfer.jsonl;

import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/** Converts a stream's header to and from fields of its last exported line. */
final class HeaderJson {
  static final List<String> FIELDS = List.of("last_id", "entries_added", "max_deleted_id");

  private HeaderJson() {}

  static void put(ObjectNode line, @Nullable CollectionHeader header) {
    if (header instanceof StreamHeader stream) {
      line.put("last_id", stream.lastId().toString());
      line.put("entries_added", stream.entriesAdded());
      line.put("max_deleted_id", stream.maxDeletedId().toString());
    }
  }

  /** Returns the line's header, or null if it has none. Throws if the header is invalid. */
  static @Nullable CollectionHeader parse(KeyType type, ObjectNode line) {
    Optional<String> given = FIELDS.stream().filter(line::has).findFirst();
    if (given.isEmpty()) {
      return null;
    }
    if (type != KeyType.STREAM) {
      throw new IllegalArgumentException("only a stream has " + given.get());
    }
    return new StreamHeader(
        ElementJson.id(line, "last_id"),
        LineFields.number(line, "entries_added").orElse(0),
        line.has("max_deleted_id") ? ElementJson.id(line, "max_deleted_id") : Id.MIN);
  }
}
