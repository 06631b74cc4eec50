package dev.flotilla.transfer;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.text.OneLine;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A key of any type from any source.
 *
 * @param name as the cluster stores it, so a Redis key begins with {@code redis/N/}
 * @param expiresAtMillis 0 if the key does not expire
 * @param revision 0 if the source has no revisions
 * @param line the key's first line in a text file, for messages; 0 for other sources
 */
public record SourceKey(
    ByteString name, KeyType type, long expiresAtMillis, long revision, int line, Value value)
    implements SourceItem {
  /** A value that is streamed, because it may not fit in memory. A string is one element. */
  public interface Value {
    /**
     * Passes on all elements. A value can be read once, and only before the source's next key.
     *
     * @return a stream's last id and counters; null for other types, or if the entries imply them
     * @throws AbandonedValueException if the elements passed on must be discarded
     */
    @Nullable CollectionHeader read(Consumer<Element> elements);

    static Value ofString(ByteString string) {
      return elements -> {
        elements.accept(new Element.Value(string));
        return null;
      };
    }
  }

  /** Returns this key with a value that also shows each element to an observer as it is read. */
  public SourceKey observed(Consumer<Element> observer) {
    return new SourceKey(
        name,
        type,
        expiresAtMillis,
        revision,
        line,
        elements -> value.read(elements.andThen(observer)));
  }

  /** Names the key for a message, as a Redis client knows it if it is in a Redis database. */
  public String describe() {
    return describe(name);
  }

  public static String describe(ByteString name) {
    int database = RedisKeys.databaseOf(name);
    return database < 0
        ? OneLine.ofBytes(name.toByteArray())
        : describe(database, name.substring(RedisKeys.prefix(database).size()));
  }

  public static String describe(long database, ByteString name) {
    return OneLine.ofBytes(name.toByteArray()) + " in database " + database;
  }
}
