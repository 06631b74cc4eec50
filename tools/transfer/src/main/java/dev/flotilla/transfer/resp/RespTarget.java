package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.stream.StreamHeader;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.KeyTarget;
import dev.flotilla.transfer.SourceKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Replaces keys in one database of a Redis-compatible server with copies from a source server. A
 * key is replaced whole or not at all: a small collection in one MULTI, and any other by renaming a
 * temporary key, which expires if the copy is interrupted.
 *
 * <p>A stream's consumer groups must be supplied before its entries. XCLAIM can make only an
 * existing entry pending, and the source may have trimmed that entry. So a placeholder for each
 * pending entry is temporarily added to the empty stream.
 */
public final class RespTarget implements KeyTarget {
  private static final int MAX_PLACEHOLDERS = 1_000;

  private static final int MAX_TRANSACTION_BYTES = 1 << 20;
  private static final int ELEMENT_OVERHEAD_BYTES = 256;
  private static final long TEMPORARY_TTL_MILLIS = 600_000;

  private final RespWriter writer;

  /** The length of the prefix {@code redis/N/}, which only the supplied names have. */
  private final int prefixBytes;

  private final List<Element.Group> groups = new ArrayList<>();
  private int placeholders;
  private final List<Element> buffered = new ArrayList<>();
  private long bufferedBytes;

  /** The temporary key that has the current key's earlier elements, if there are any. */
  private @Nullable ByteString temporary;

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
      if (key.isAbsent()) {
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
    buffered.clear();
    bufferedBytes = 0;
    temporary = null;
    CollectionHeader header;
    try {
      header = key.value().read(element -> buffer(name, key.type(), element));
    } catch (AbandonedValueException e) {
      discardTemporary();
      throw e;
    }
    // EXEC does not roll back, so consumer groups, which a server may refuse, are tried out first.
    if (temporary == null && buffered.stream().noneMatch(Element.Group.class::isInstance)) {
      writer.inTransaction(
          name,
          () -> {
            writeBuffered(name, key.type(), header, /* isFirst= */ true);
            writer.expire(name, key.expiresAtMillis());
          });
      return;
    }
    ByteString whole = writeToTemporary(name, key.type(), header);
    writer.flush();
    String failure = writer.failures().remove(whole);
    if (failure != null) {
      writer.failures().put(name, failure);
      discardTemporary();
      return;
    }
    writer.inTransaction(
        name,
        () -> {
          writer.send(name, "RENAME", whole, name);
          writer.send(name, "PERSIST", name);
          writer.expire(name, key.expiresAtMillis());
        });
  }

  private void buffer(ByteString name, KeyType type, Element element) {
    buffered.add(element);
    bufferedBytes += element.bytes() + ELEMENT_OVERHEAD_BYTES;
    if (bufferedBytes > MAX_TRANSACTION_BYTES) {
      var _ = writeToTemporary(name, type, null);
    }
  }

  private ByteString writeToTemporary(
      ByteString name, KeyType type, @Nullable CollectionHeader header) {
    boolean isFirst = temporary == null;
    ByteString into = temporary == null ? TemporaryKeys.of(name) : temporary;
    temporary = into;
    writer.inTransaction(
        into,
        () -> {
          writeBuffered(into, type, header, isFirst);
          writer.send(into, "PEXPIRE", into, TEMPORARY_TTL_MILLIS);
        });
    buffered.clear();
    bufferedBytes = 0;
    return into;
  }

  private void discardTemporary() {
    ByteString name = temporary;
    if (name != null) {
      writer.discard(name);
      writer.flush();
      writer.failures().remove(name);
    }
  }

  /** Writes the buffered elements and, with a stream's last ones, its header. */
  private void writeBuffered(
      ByteString name, KeyType type, @Nullable CollectionHeader header, boolean isFirst) {
    if (isFirst) {
      writer.send(name, "DEL", name);
    }
    buffered.forEach(element -> add(name, type, element));
    if (header instanceof StreamHeader stream) {
      if (isEmpty) {
        createEmptyStream(name);
      }
      removePlaceholders(name);
      writer.setStreamHeader(name, stream);
      groups.forEach(group -> writer.setConsumerGroupPosition(name, group));
    }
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
