package dev.flotilla.transfer.resp;

import static dev.flotilla.transfer.resp.RedisReplies.bytes;
import static dev.flotilla.transfer.resp.RedisReplies.item;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.redis.resp.Reply;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The position in one of Kvrocks's scans. Kvrocks remembers only its newest 16,384 cursors, and
 * silently starts again for an older one. It scans in order, so that shows as a step back. The
 * names up to the last one are then skipped, and larger pages need fewer cursors to get past it.
 */
public final class KvrocksScan {
  /** This limit keeps the work linear. */
  private static final int MAX_RESTARTS = 16;

  private static final int MAX_GROWTH = 64;
  private static final ByteString START = ByteString.copyFromUtf8(ElementPage.START);

  /** Kvrocks drops this from a cursor, so it protects a name that begins with it, or is "0". */
  private static final ByteString CURSOR_PREFIX = ByteString.copyFromUtf8("_");

  private final Comparator<ByteString> order;
  private @Nullable ByteString cursor = START;
  private @Nullable ByteString endOfPage;
  private @Nullable ByteString highest;
  private int restarts;
  private int growth = 1;

  /** Creates a scan. In cluster mode, the keys are ordered {@code bySlot} first. */
  public KvrocksScan(boolean bySlot) {
    Comparator<ByteString> slots = Comparator.comparingInt(name -> bySlot ? Slots.of(name) : 0);
    order = slots.thenComparing(RangeOrder.BYTES);
  }

  /** Returns the cursor of the next page, or null at the end. */
  public @Nullable ByteString cursor() {
    return cursor;
  }

  /** Returns the size for the next page, given the usual one. */
  public int count(int usual) {
    return usual * growth;
  }

  /** Returns to pages of the usual size, or returns false if they had it. */
  boolean shrink() {
    boolean hadGrown = growth > 1;
    growth = 1;
    return hadGrown;
  }

  /**
   * Consumes a page, and returns how many of its first elements were passed before.
   *
   * @param width the strings of each element, of which the first is its name
   * @param count the size that was asked for
   */
  public int advance(Reply page, int width, int count) {
    List<ByteString> strings = RedisReplies.strings(item(page, 1));
    ByteString next = bytes(item(page, 0));
    ByteString last = strings.isEmpty() ? null : strings.get(strings.size() - width);
    boolean isName = strings.size() == width * count && next.equals(last);
    cursor = isName ? CURSOR_PREFIX.concat(next) : next.equals(START) ? null : next;
    if (last == null) {
      return 0;
    }
    if (endOfPage != null && order.compare(strings.getFirst(), endOfPage) <= 0) {
      if (++restarts > MAX_RESTARTS) {
        throw new RefusalException(
            "Kvrocks keeps forgetting the copy's cursor; stop the clients that scan it, or set its redis-cursor-compatible to no");
      }
      growth = Math.min(MAX_GROWTH, 4 * growth);
    }
    endOfPage = last;
    int passed = 0;
    while (highest != null
        && passed * width < strings.size()
        && order.compare(strings.get(passed * width), highest) <= 0) {
      passed++;
    }
    highest = passed * width < strings.size() ? last : highest;
    return passed;
  }
}
