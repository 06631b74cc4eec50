package dev.flotilla.transfer.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;

/** Names the keys in which a live copy builds large collections before it renames them. */
public final class TemporaryKeys {
  private static final String MARK = ".flotilla-copy.";
  private static final int MAX_NAME_BYTES = 2 << 10;

  /** A number for each slot, whose digits are a hash tag of that slot. */
  private static final int[] TAGS = new int[Slots.COUNT];

  static {
    for (int number = 1, missing = Slots.COUNT; missing > 0; number++) {
      int slot = Slots.of(Integer.toString(number).getBytes(ISO_8859_1));
      missing -= TAGS[slot] == 0 ? 1 : 0;
      TAGS[slot] = number;
    }
  }

  private TemporaryKeys() {}

  /**
   * Returns a name in the key's slot, as RENAME needs in a Redis Cluster. If possible it begins
   * like the key's, so that the same permissions and quotas apply.
   */
  static ByteString of(ByteString key) {
    ByteString start = key.substring(0, Math.min(key.size(), MAX_NAME_BYTES));
    ByteString tag = ByteString.copyFromUtf8(MARK + "{" + TAGS[Slots.of(key)] + "}");
    return Slots.of(start.concat(tag)) == Slots.of(key) ? start.concat(tag) : tag.concat(start);
  }

  public static boolean includes(ByteString key) {
    return key.toString(ISO_8859_1).contains(MARK + "{");
  }
}
