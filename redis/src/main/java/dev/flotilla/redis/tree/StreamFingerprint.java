package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import java.util.OptionalLong;

/**
 * Tells WATCH whether a stream has changed. The key's revision cannot, because it also counts the
 * changes of consumer groups, which Redis does not.
 *
 * <p>The fingerprint covers the entries (through the stamps in their root page), the header, the
 * expiry, and the root's seed. A write that could bring back an earlier state, such as RENAME or
 * PERSIST, draws a new seed.
 */
public final class StreamFingerprint {
  private StreamFingerprint() {}

  /** Returns the fingerprint, or nothing unless the item is a stream that can be read. */
  public static OptionalLong of(Item item) {
    if (!item.type().hasFingerprint()) {
      return OptionalLong.empty();
    }
    try {
      RootRecord root = RootRecord.decode(item.type(), item.value());
      Page entries = root.rootPages[0];
      long hash =
          PageStore.hasher(item.expiresAtMillis())
              .hashBytesToLong(entries.data(), 0, entries.length());
      return OptionalLong.of(hash ^ ofHeader(root.header) ^ root.seed);
    } catch (CommandError unreadable) {
      return OptionalLong.empty();
    }
  }

  /** Returns a stream's value with another seed. A value that cannot be read stays as it is. */
  public static ByteString reseed(KeyType type, ByteString value, long seed) {
    try {
      RootRecord root = RootRecord.decode(type, value);
      root.seed = seed;
      return root.encode();
    } catch (CommandError unreadable) {
      return value;
    }
  }

  static long ofHeader(ByteString header) {
    return PageStore.hasher(0).hashBytesToLong(header.toByteArray());
  }
}
