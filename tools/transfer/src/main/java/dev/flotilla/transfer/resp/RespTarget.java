package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Replaces keys in one database of a Redis-compatible server with copies from a source server.
 * Retrying a write is safe, because each key is rewritten from scratch.
 *
 * <p>A stream's consumer groups must be supplied before its entries. XCLAIM can make only an
 * existing entry pending, and the source may have trimmed that entry. So a placeholder for each
 * pending entry is temporarily added to the empty stream.
 */
public final class RespTarget implements KeyTarget {
  private static final int MAX_PLACEHOLDERS = 1_000;

  private final RespWriter writer;

  /** The length of the prefix {@code redis/N/}, which only the supplied names have. */
  private final int prefixBytes;

  private final List<Element.Group> groups = new ArrayList<>();
  private int placeholders;

  /** Whether no element of the current key has been written yet. */
  private boolean isEmpty;

  private RespTarget(int database, RespWriter writer) {
    this.writer = writer;
    this.prefixBytes = RedisKeys.prefix(database).size();
  }

  /**
   * Copies keys, and deletes those that the source lacks. Returns the reason for each key that was
   * not copied completely.
   */
  public static Map<ByteString, String> copy(int database, List<RespKey> keys, RespWriter writer)
      throws InterruptedException {
    Copier.copy(
        new RespSource(database, keys), new RespTarget(database, writer), CopyProgress.silent());
    Map<ByteString, String> problems = new LinkedHashMap<>(writer.failures());
    writer.failures().clear();
    for (RespKey key : keys) {
      String problem = key.problem();
      if (problem != null) {
        problems.put(key.name(), problem);
      }
      // Delete failed keys too, because a partial or stale value could pass for a valid copy.
      if (key.type() == null || problems.containsKey(key.name())) {
        writer.send(key.name(), "DEL", key.name());
      }
    }
    writer.flush();
    return problems;
  }

  @Override
  public void write(SourceKey key) {
    ByteString name = key.name().substring(prefixBytes);
    isEmpty = true;
    if (key.type() == KeyType.STRING) {
      key.value()
          .read(string ->
              writer.setString(name, ((Element.Value) string).value(), key.expiresAtMillis()));
      return;
    }
    groups.clear();
    placeholders = 0;
    writer.send(name, "DEL", name);
    if (key.value().read(element -> add(name, key.type(), element))
        instanceof StreamHeader header) {
      if (isEmpty) {
        createEmptyStream(name);
      }
      removePlaceholders(name);
      writer.setStreamHeader(name, header);
      groups.forEach(group -> writer.setConsumerGroupPosition(name, group));
    }
    writer.expire(name, key.expiresAtMillis());
  }

  private void add(ByteString name, KeyType type, Element element) {
    if (element instanceof Element.Group group) {
      groups.add(group);
      if (isEmpty) {
        createEmptyStream(name);
        placeholders++;
      }
    }
    if (!(element instanceof Element.Pending) || placeholders == MAX_PLACEHOLDERS) {
      removePlaceholders(name);
    }
    if (element instanceof Element.Pending pending) {
      writer.send(name, "XADD", name, pending.id(), "", "");
      placeholders++;
    }
    writer.add(name, type, element);
    isEmpty = false;
  }

  private void createEmptyStream(ByteString name) {
    writer.send(name, "XADD", name, "MAXLEN", 0, "0-1", "", "");
  }

  private void removePlaceholders(ByteString name) {
    if (placeholders > 0) {
      writer.send(name, "XTRIM", name, "MAXLEN", 0);
      writer.send(name, "XSETID", name, "0-0", "ENTRIESADDED", 0);
      placeholders = 0;
    }
  }

  /** Rejects a library of Redis functions. */
  @Override
  public void writeLibrary(ByteString code) {
    throw new IllegalStateException("libraries belong to a server, not to one of its databases");
  }

  @Override
  public void finish() {
    writer.flush();
  }
}
