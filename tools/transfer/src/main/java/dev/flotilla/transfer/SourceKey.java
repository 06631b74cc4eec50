package dev.flotilla.transfer;

import com.google.protobuf.ByteString;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.CollectionHeader;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A key of any type that an import or export has read from a {@link KeySource}.
 *
 * @param name the stored name, so a key of Redis database N begins with {@code redis/N/}
 * @param expiresAtMillis the expiry time, or 0 if the key does not expire
 * @param revision the key's revision, or 0 if the source has no revisions
 * @param line the number of the key's first line in a text file, or 0 for other sources
 * @param isExpiryRelative whether the expiry counts from now, so that an earlier run of the same
 *     copy has given the key an earlier one
 */
public record SourceKey(
    ByteString name,
    KeyType type,
    long expiresAtMillis,
    long revision,
    int line,
    Value value,
    boolean isExpiryRelative)
    implements SourceItem {

  public SourceKey(
      ByteString name, KeyType type, long expiresAtMillis, long revision, int line, Value value) {
    this(name, type, expiresAtMillis, revision, line, value, /* isExpiryRelative= */ false);
  }

  public SourceKey withRelativeExpiry() {
    return new SourceKey(
        name, type, expiresAtMillis, revision, line, value, /* isExpiryRelative= */ true);
  }

  /** A value that is streamed, because it may not fit in memory. A string is one element. */
  public interface Value {
    /**
     * Passes all elements to the consumer. A value can be read only once, and only before the
     * source advances to its next key.
     *
     * @return a Redis stream's last id and counters, or null for other types or if the entries
     *     imply them
     * @throws AbandonedValueException if the elements emitted so far must be discarded
     */
    @Nullable CollectionHeader read(Consumer<Element> elements);

    static Value ofString(ByteString string) {
      return elements -> {
        elements.accept(new Element.Value(string));
        return null;
      };
    }
  }

  /** Returns a copy of this key whose value also passes each element to an observer. */
  public SourceKey withObserver(Consumer<Element> observer) {
    return new SourceKey(
        name,
        type,
        expiresAtMillis,
        revision,
        line,
        elements -> value.read(elements.andThen(observer)),
        isExpiryRelative);
  }

  /** Returns the key's name for messages, with a Redis key's database instead of its prefix. */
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
