package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.syntax.PackedStrings;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;

/**
 * The storage format of subscriber counts, from level 9 on. A key's value lists {@linkplain Entry
 * entries}. The key is in the slot of its topics' {@link MessageLog}, so the commit of a message
 * validates the count without a further group.
 *
 * <p>A channel has its own key. Patterns share one if their literal prefix is the same, and the key
 * {@link #PREFIX_LENGTHS} lists the lengths of those prefixes. So a PUBLISH reads only the patterns
 * that may match. Keys end with a hash, because a name may be as long as the longest key.
 */
final class CountRecords {
  private static final String ROOT = "redis/subscribers/";
  private static final String CHANNELS = ROOT + "{pubsub}/channels/";
  private static final String PATTERNS = ROOT + "{pubsub}/patterns/";
  private static final String SHARDED = ROOT + "shards/";

  static final KeyInterval ALL = KeyInterval.ofPrefix(ByteString.copyFromUtf8(ROOT));
  static final ByteString PREFIX_LENGTHS = ByteString.copyFromUtf8(ROOT + "{pubsub}/lengths");

  /** Limits the keys that a PUBLISH may have to read. */
  private static final int MAX_PREFIX_BYTES = 256;

  private static final int HASH_BYTES = 12;
  private static final int FIELDS = 4;

  /**
   * One balancer's subscribers of a channel or pattern.
   *
   * @param since the balancer's {@link Roster#since}
   */
  record Entry(ByteString name, long balancer, long since, long count) {}

  private CountRecords() {}

  static KeyInterval keysOf(Topic.Kind kind) {
    String prefix =
        switch (kind) {
          case CHANNEL -> CHANNELS;
          case PATTERN -> PATTERNS;
          case SHARDED_CHANNEL -> SHARDED;
        };
    return KeyInterval.ofPrefix(ByteString.copyFromUtf8(prefix));
  }

  static ByteString keyOf(Topic topic) {
    return switch (topic.kind()) {
      case CHANNEL -> key(CHANNELS, topic.name());
      case PATTERN -> patternsKey(prefixOf(topic));
      case SHARDED_CHANNEL -> key(SHARDED + "{" + Slots.of(topic.name()) + "}/", topic.name());
    };
  }

  static ByteString patternsKey(ByteString prefix) {
    return key(PATTERNS, prefix);
  }

  static ByteString prefixOf(Topic pattern) {
    ByteString prefix = Glob.of(pattern.name()).literalPrefix();
    return prefix.substring(0, Math.min(prefix.size(), MAX_PREFIX_BYTES));
  }

  private static ByteString key(String prefix, ByteString name) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(name.toByteArray());
      return ByteString.copyFromUtf8(prefix + HexFormat.of().formatHex(hash, 0, HASH_BYTES));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }

  static ByteString encode(List<Entry> entries) {
    List<ByteString> strings = new ArrayList<>(FIELDS * entries.size());
    for (Entry entry : entries) {
      Collections.addAll(
          strings,
          entry.name,
          Integers.format(entry.balancer),
          Integers.format(entry.since),
          Integers.format(entry.count));
    }
    return PackedStrings.pack(strings);
  }

  /** A client of another protocol may have written arbitrary bytes, which have no entries. */
  static List<Entry> decode(ByteString value) {
    List<ByteString> strings;
    try {
      strings = PackedStrings.unpack(value);
    } catch (IllegalArgumentException malformed) {
      return List.of();
    }
    List<Entry> entries = new ArrayList<>(strings.size() / FIELDS);
    for (int i = 0; i + FIELDS <= strings.size(); i += FIELDS) {
      entries.add(
          new Entry(
              strings.get(i),
              number(strings.get(i + 1)),
              number(strings.get(i + 2)),
              number(strings.get(i + 3))));
    }
    return entries;
  }

  static long number(ByteString text) {
    return Integers.parse(text).orElse(0);
  }
}
