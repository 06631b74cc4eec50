package dev.flotilla.redis.sort;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.tree.LiveHashes;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * What follows BY or GET. An element takes the place of the first star, and that names a string, or
 * before {@code ->field} a hash. {@code #} is the element itself.
 */
final class SortPattern {
  static final SortPattern ELEMENT = new SortPattern(ByteString.copyFromUtf8("#"));

  private final ByteString text;
  private final boolean isElement;

  /** -1 = there is none, so it names no key. */
  private final int star;

  private final int keyEnd;

  SortPattern(ByteString text) {
    String letters = text.toString(StandardCharsets.ISO_8859_1);
    this.text = text;
    this.isElement = letters.equals("#");
    this.star = letters.indexOf('*');
    int arrow = letters.indexOf("->", star + 1);
    this.keyEnd = arrow < 0 || arrow + 2 == text.size() ? text.size() : arrow;
  }

  boolean namesKeys() {
    return star >= 0;
  }

  /**
   * Null if the key or its field is absent, or the key has another type.
   *
   * @throws CommandError if the caller may not read the key
   */
  @Nullable ByteString valueFor(CommandContext context, ByteString element) {
    if (!namesKeys()) {
      return isElement ? element : null;
    }
    int keyBytes = keyEnd - 1 + element.size();
    if (RedisKeys.prefix(context.database()).size() + keyBytes > RedisKeys.MAX_KEY_BYTES) {
      return null;
    }
    ByteString key =
        text.substring(0, star).concat(element).concat(text.substring(star + 1, keyEnd));
    if (keyEnd == text.size()) {
      Item item = context.get(key);
      return item != null && item.knownType() == KeyType.STRING ? item.value() : null;
    }
    context.charge(text.size());
    ItemSummary found = context.peek(key);
    return found != null && found.type().known() == KeyType.HASH
        ? LiveHashes.open(context, key).get(text.substring(keyEnd + 2))
        : null;
  }
}
