package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Splice;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Computes a delta between two versions of an encoded B+tree page, as a list of splices (byte-range
 * replacements), so that a commit sends only the changes.
 */
public final class PageDiff {
  /** The number of unchanged bytes below which a second splice costs more than it saves. */
  private static final int SPLICE_OVERHEAD_BYTES = 24;

  /**
   * An encoded page with the boundaries of its entries, each of which has two length-prefixed
   * fields: key and value. Trailing bytes that cannot be parsed count as one final entry.
   */
  private static final class EncodedPage {
    final byte[] bytes;
    final int headerEnd;
    int[] starts = new int[0];
    int count;

    EncodedPage(ByteString page) {
      bytes = page.toByteArray();
      headerEnd = Math.min(Page.HEADER_BYTES, bytes.length);
    }

    void parseEntries() {
      starts = new int[128];
      int end = headerEnd;
      starts[0] = end;
      while (end < bytes.length) {
        int next =
            PageBytes.fieldEnd(bytes, PageBytes.fieldEnd(bytes, end, bytes.length), bytes.length);
        end = next < 0 ? bytes.length : next;
        if (count + 1 == starts.length) {
          starts = Arrays.copyOf(starts, 4 * starts.length);
        }
        starts[++count] = end;
      }
    }
  }

  private final EncodedPage before;
  private final EncodedPage after;
  private final List<Splice> splices = new ArrayList<>(2);

  private PageDiff(ByteString before, ByteString after) {
    this.before = new EncodedPage(before);
    this.after = new EncodedPage(after);
  }

  /**
   * Returns the splices that turn {@code before} into {@code after}, in ascending order of their
   * offsets in {@code before}. The list is empty if both are equal.
   */
  public static List<Splice> splices(ByteString before, ByteString after) {
    PageDiff diff = new PageDiff(before, after);
    diff.compare();
    return diff.splices;
  }

  private void compare() {
    replaceBytes(0, before.headerEnd, 0, after.headerEnd, Integer.MAX_VALUE);
    if (before.headerEnd == Page.HEADER_BYTES
        && after.headerEnd == Page.HEADER_BYTES
        && after.bytes[0] == PageBytes.OVERFLOW_FORMAT) {
      compareInPlace();
      return;
    }
    // Most pages change in only one place, which can be found without parsing the entries.
    if (!replaceBytes(
        before.headerEnd,
        before.bytes.length,
        after.headerEnd,
        after.bytes.length,
        SPLICE_OVERHEAD_BYTES)) {
      compareEntries();
    }
  }

  /** Adds a splice for each run of changes in an overflow page, whose bytes never shift. */
  private void compareInPlace() {
    int end = Math.min(before.bytes.length, after.bytes.length);
    int at = Page.HEADER_BYTES;
    for (int equal; (equal = Arrays.mismatch(before.bytes, at, end, after.bytes, at, end)) >= 0; ) {
      int first = at + equal;
      int last = first;
      for (at = first; at < end && at - last <= SPLICE_OVERHEAD_BYTES; at++) {
        last = before.bytes[at] == after.bytes[at] ? last : at;
      }
      replaceBytes(first, last + 1, first, last + 1, Integer.MAX_VALUE);
    }
    replaceBytes(end, before.bytes.length, end, after.bytes.length, Integer.MAX_VALUE);
  }

  private void compareEntries() {
    before.parseEntries();
    after.parseEntries();
    int oldEnd = before.count;
    int newEnd = after.count;
    while (oldEnd > 0 && newEnd > 0 && entriesEqual(oldEnd - 1, newEnd - 1)) {
      oldEnd--;
      newEnd--;
    }
    int oldFrom = 0;
    int newFrom = 0;
    for (int entry = 0; entry < newEnd; entry++) {
      int match = oldFrom;
      while (match < oldEnd && !entriesEqual(match, entry)) {
        match++;
      }
      if (match < oldEnd) {
        replace(oldFrom, match, newFrom, entry);
        oldFrom = match + 1;
        newFrom = entry + 1;
      }
    }
    replace(oldFrom, oldEnd, newFrom, newEnd);
  }

  private boolean entriesEqual(int oldEntry, int newEntry) {
    return Arrays.equals(
        before.bytes,
        before.starts[oldEntry],
        before.starts[oldEntry + 1],
        after.bytes,
        after.starts[newEntry],
        after.starts[newEntry + 1]);
  }

  private void replace(int oldFrom, int oldTo, int newFrom, int newTo) {
    if (oldFrom < oldTo || newFrom < newTo) {
      replaceBytes(
          before.starts[oldFrom],
          before.starts[oldTo],
          after.starts[newFrom],
          after.starts[newTo],
          Integer.MAX_VALUE);
    }
  }

  /**
   * Adds one splice from the first to the last differing byte. Returns false, without adding it, if
   * it would both remove and insert more than {@code maxBytes} bytes.
   */
  private boolean replaceBytes(int oldFrom, int oldTo, int newFrom, int newTo, int maxBytes) {
    int head = Arrays.mismatch(before.bytes, oldFrom, oldTo, after.bytes, newFrom, newTo);
    if (head < 0) {
      return true;
    }
    int shorter = Math.min(oldTo - oldFrom, newTo - newFrom) - head;
    int tail = commonTail(oldTo, newTo, shorter);
    if (shorter - tail > maxBytes) {
      return false;
    }
    splices.add(
        Splice.newBuilder()
            .setOffset(oldFrom + head)
            .setRemove(oldTo - oldFrom - head - tail)
            .setInsert(
                ByteString.copyFrom(after.bytes, newFrom + head, newTo - newFrom - head - tail))
            .build());
    return true;
  }

  private int commonTail(int oldTo, int newTo, int maxBytes) {
    int tail = 0;
    while (tail + Long.BYTES <= maxBytes
        && PageBytes.longAt(before.bytes, oldTo - tail - Long.BYTES)
            == PageBytes.longAt(after.bytes, newTo - tail - Long.BYTES)) {
      tail += Long.BYTES;
    }
    while (tail < maxBytes && before.bytes[oldTo - tail - 1] == after.bytes[newTo - tail - 1]) {
      tail++;
    }
    return tail;
  }
}
