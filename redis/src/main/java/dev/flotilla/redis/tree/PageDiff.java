package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Splice;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Finds the splices that turn one version of a part into another, entry by entry. */
public final class PageDiff {
  /** A part, cut into its header and its entries. Bytes that are no entries form a last piece. */
  private static final class Pieces {
    final byte[] bytes;
    int[] starts = new int[64];
    int count;

    Pieces(ByteString part) {
      bytes = part.toByteArray();
      int end = Math.min(Page.HEADER_BYTES, bytes.length);
      starts[++count] = end;
      while (end < bytes.length) {
        int next = PageBytes.endOf(bytes, PageBytes.endOf(bytes, end, bytes.length), bytes.length);
        end = next < 0 ? bytes.length : next;
        if (count + 1 == starts.length) {
          starts = Arrays.copyOf(starts, 4 * starts.length);
        }
        starts[++count] = end;
      }
    }
  }

  private final Pieces before;
  private final Pieces after;
  private final List<Splice> splices = new ArrayList<>(2);

  private PageDiff(ByteString before, ByteString after) {
    this.before = new Pieces(before);
    this.after = new Pieces(after);
  }

  /** They ascend and refer to {@code before}. There are none if both versions are equal. */
  public static List<Splice> splices(ByteString before, ByteString after) {
    PageDiff diff = new PageDiff(before, after);
    diff.compare();
    return diff.splices;
  }

  private void compare() {
    replace(0, 1, 0, 1);
    int oldEnd = before.count;
    int newEnd = after.count;
    while (oldEnd > 1 && newEnd > 1 && same(oldEnd - 1, newEnd - 1)) {
      oldEnd--;
      newEnd--;
    }
    int oldFrom = 1;
    int newFrom = 1;
    for (int entry = 1; entry < newEnd; entry++) {
      int match = oldFrom;
      while (match < oldEnd && !same(match, entry)) {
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

  private boolean same(int oldEntry, int newEntry) {
    return Arrays.equals(
        before.bytes,
        before.starts[oldEntry],
        before.starts[oldEntry + 1],
        after.bytes,
        after.starts[newEntry],
        after.starts[newEntry + 1]);
  }

  private void replace(int oldFrom, int oldTo, int newFrom, int newTo) {
    int oldStart = before.starts[oldFrom];
    int oldEnd = before.starts[oldTo];
    int newStart = after.starts[newFrom];
    int newEnd = after.starts[newTo];
    int common = Arrays.mismatch(before.bytes, oldStart, oldEnd, after.bytes, newStart, newEnd);
    if (common < 0) {
      return;
    }
    oldStart += common;
    newStart += common;
    while (oldEnd > oldStart
        && newEnd > newStart
        && before.bytes[oldEnd - 1] == after.bytes[newEnd - 1]) {
      oldEnd--;
      newEnd--;
    }
    splices.add(
        Splice.newBuilder()
            .setOffset(oldStart)
            .setRemove(oldEnd - oldStart)
            .setInsert(ByteString.copyFrom(after.bytes, newStart, newEnd - newStart))
            .build());
  }
}
