package dev.flotilla.redis.batch;

import static dev.flotilla.common.operation.ValueLimits.STRING_PAGE_BYTES;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Patch;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.Item;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Combines a stored string with the pages that a run has changed. These pages are the edits of a
 * {@linkplain BatchKey.Version#isPatched patched version}, and the commit sends their differences.
 */
final class StringPatches {
  private StringPatches() {}

  static int storedBytes(BatchKey key) {
    return key.stored == null ? 0 : key.stored.value().size() + key.omittedValueBytes;
  }

  static @Nullable ByteString loadedPage(BatchKey key, long number) {
    BatchKey.Edit edit = key.isPatched() ? editsOf(key).get(number) : null;
    return edit != null ? edit.after() : storedPage(key, number);
  }

  static @Nullable ByteString storedPage(BatchKey key, long number) {
    int start = (int) number * STRING_PAGE_BYTES;
    if (key.stored == null || start >= storedBytes(key)) {
      return ByteString.EMPTY;
    }
    if (key.omittedValueBytes == 0) {
      return key.stored
          .value()
          .substring(start, Math.min(storedBytes(key), start + STRING_PAGE_BYTES));
    }
    // An empty part was requested by an earlier attempt, for which the key was a collection.
    ByteString page = key.parts.get(number);
    return page == null || page.isEmpty() ? null : page;
  }

  private static Map<Long, BatchKey.Edit> editsOf(BatchKey key) {
    return Objects.requireNonNull(Objects.requireNonNull(key.version).edits());
  }

  static ByteString padded(ByteString bytes, int size) {
    return bytes.size() == size ? bytes : bytes.concat(StoredString.zeros(size - bytes.size()));
  }

  /** Returns the key's current item with its real value, which must have been loaded. */
  static Item withValue(BatchKey key, Item current) {
    if (!key.isPatched()) {
      return current;
    }
    int size = current.value().size();
    List<ByteString> pages = new ArrayList<>();
    for (int start = 0; start < size; start += STRING_PAGE_BYTES) {
      ByteString page = Objects.requireNonNull(loadedPage(key, start / STRING_PAGE_BYTES));
      pages.add(padded(page, Math.min(STRING_PAGE_BYTES, size - start)));
    }
    return new Item(current.type(), ByteString.copyFrom(pages), current.expiresAtMillis());
  }

  /** Adds a patch for each run of changed bytes in the edited pages. */
  static void addTo(Map<Long, BatchKey.Edit> edits, Put.Builder put) {
    new TreeMap<>(edits)
        .forEach((number, edit) -> {
          byte[] after = edit.after().toByteArray();
          byte[] before = new byte[after.length];
          edit.before().copyTo(before, 0);
          int end = after.length;
          int at = 0;
          for (int same; (same = Arrays.mismatch(before, at, end, after, at, end)) >= 0; ) {
            int first = at + same;
            int last = first;
            // Fewer unchanged bytes than a patch's overhead do not end the run.
            for (at = first; at < end && at - last <= TxnLimits.PART_OVERHEAD_BYTES; at++) {
              last = before[at] == after[at] ? last : at;
            }
            put.addPatches(
                Patch.newBuilder()
                    .setOffset(Math.toIntExact(number * STRING_PAGE_BYTES + first))
                    .setContent(ByteString.copyFrom(after, first, last + 1 - first)));
          }
        });
  }
}
