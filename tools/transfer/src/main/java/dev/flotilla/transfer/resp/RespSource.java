package dev.flotilla.transfer.resp;

import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.SourceKey;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a batch of keys from one database of a Redis-compatible server as the source of a copy,
 * skipping absent and unreadable keys.
 */
public final class RespSource implements KeySource {
  private final int database;
  private final Iterator<RespKey> keys;

  public RespSource(int database, List<RespKey> keys) {
    this.database = database;
    this.keys = keys.iterator();
  }

  @Override
  public @Nullable SourceKey next() {
    while (keys.hasNext()) {
      RespKey key = keys.next();
      KeyType type = key.type();
      if (type != null) {
        // The zeros are the revision and the line number, which a Redis key does not have.
        return new SourceKey(
            RedisKeys.of(database, key.name()),
            type,
            key.expiresAtMillis(),
            0,
            0,
            elements -> read(key, elements));
      }
    }
    return null;
  }

  private static @Nullable CollectionHeader read(RespKey key, Consumer<Element> elements) {
    key.read(elements);
    if (key.type() == null) {
      // The key vanished or became unreadable during the read.
      throw new AbandonedValueException();
    }
    return key.type() == KeyType.STREAM ? key.stream().header() : null;
  }
}
