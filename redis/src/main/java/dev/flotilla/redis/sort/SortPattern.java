package dev.flotilla.redis.sort;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.LazyFieldExpiry;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The pattern of a BY or GET option of SORT. Substituting an element for the first {@code *} yields
 * the key of a string, or the key of a hash if the pattern ends in {@code ->field}. The pattern
 * {@code #} denotes the element itself.
 */
final class SortPattern {
  static final SortPattern ELEMENT = new SortPattern(ByteString.copyFromUtf8("#"));

  private final ByteString text;
  private final boolean isElement;

  /** The index of the first {@code *}, or -1 if the pattern has none and refers to no key. */
  private final int starIndex;

  private final int keyEnd;

  SortPattern(ByteString text) {
    String chars = text.toString(StandardCharsets.ISO_8859_1);
    this.text = text;
    this.isElement = chars.equals("#");
    this.starIndex = chars.indexOf('*');
    int arrow = chars.indexOf("->", starIndex + 1);
    this.keyEnd = arrow < 0 || arrow + 2 == text.size() ? text.size() : arrow;
  }

  boolean referencesKeys() {
    return starIndex >= 0;
  }

  /**
   * Returns the value that this pattern selects for an element, or null if it is absent or the key
   * has the wrong type. Throws a {@code CommandError} if the client may not read the key.
   */
  @Nullable ByteString valueFor(CommandContext context, ByteString element) {
    if (!referencesKeys()) {
      return isElement ? element : null;
    }
    int keyBytes = keyEnd - 1 + element.size();
    if (RedisKeys.prefix(context.database()).size() + keyBytes > RedisKeys.MAX_KEY_BYTES) {
      return null;
    }
    ByteString key =
        text.substring(0, starIndex).concat(element).concat(text.substring(starIndex + 1, keyEnd));
    if (keyEnd == text.size()) {
      return StoredString.valueOf(context, key, context.get(key));
    }
    context.chargeWork(text.size());
    ItemSummary found = context.peek(key);
    return found != null && found.type().requireKnown() == KeyType.HASH
        ? LazyFieldExpiry.openHash(context, key).get(text.substring(keyEnd + 2))
        : null;
  }
}
