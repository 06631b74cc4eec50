package dev.flotilla.kv.record;

import static dev.flotilla.common.operation.ValueLimits.STRING_PAGE_BYTES;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies patches to strings. A string that is written whole is one record. The first patch of a
 * string of several pages makes it a <i>paged string</i>, whose record has only the size and whose
 * part n is page n. A later patch then rewrites only the pages that it changes. A page that is
 * absent or short is padded with zeros. Clients cannot tell the two forms apart.
 */
public final class PagedStrings {
  private static final ByteString ZEROS =
      UnsafeByteOperations.unsafeWrap(new byte[STRING_PAGE_BYTES]);

  private PagedStrings() {}

  /**
   * Returns a put's patches as a {@link PendingWrite} keeps them, with the offset as the number.
   */
  public static List<PartEdit> patchesOf(Put put) {
    return put.getPatchesList().stream()
        .map(patch ->
            PartEdit.newBuilder()
                .setNumber(patch.getOffset())
                .setContent(patch.getContent())
                .build())
        .toList();
  }

  /**
   * Returns the numbers of the pages that patches write, which are all if the string is not paged.
   */
  public static BitSet writtenPages(@Nullable DataRecord before, List<PartEdit> patches) {
    BitSet pages = new BitSet();
    int unpagedBytes = before == null || before.isPaged() ? 0 : before.valueBytes();
    pages.set(0, Math.ceilDiv(unpagedBytes, STRING_PAGE_BYTES));
    for (PartEdit patch : patches) {
      int offset = (int) patch.getNumber();
      int end = offset + patch.getContent().size();
      pages.set(offset / STRING_PAGE_BYTES, Math.ceilDiv(end, STRING_PAGE_BYTES));
    }
    return pages;
  }

  /** Returns the pages to store when patches turn the stored record into the paged one. */
  public static List<PartEdit> pagesAfter(
      @Nullable DataRecord stored, DataRecord after, List<PartEdit> patches) {
    // The stored string counts if it was live when the patches were evaluated, which may be long
    // ago.
    DataRecord before =
        stored != null && stored.createRevision() == after.createRevision() ? stored : null;
    Map<Integer, byte[]> pages = new TreeMap<>();
    for (int number : writtenPages(before, patches).stream().toArray()) {
      byte[] page = new byte[pageBytes(after.valueBytes(), number)];
      if (before != null) {
        before.page(number).copyTo(page, 0);
      }
      pages.put(number, page);
    }
    for (PartEdit patch : patches) {
      ByteString content = patch.getContent();
      for (int done = 0; done < content.size(); ) {
        int at = (int) patch.getNumber() + done;
        int length = Math.min(content.size() - done, STRING_PAGE_BYTES - at % STRING_PAGE_BYTES);
        content
            .substring(done, done + length)
            .copyTo(
                Objects.requireNonNull(pages.get(at / STRING_PAGE_BYTES)), at % STRING_PAGE_BYTES);
        done += length;
      }
    }
    List<PartEdit> edits = new ArrayList<>();
    pages.forEach((number, page) ->
        edits.add(
            PartEdit.newBuilder()
                .setNumber(number)
                .setContent(UnsafeByteOperations.unsafeWrap(page))
                .build()));
    return edits;
  }

  /** Returns the size of a page, which is 0 if the string has no page with that number. */
  private static int pageBytes(int stringBytes, long number) {
    return number < 0 || number > stringBytes / STRING_PAGE_BYTES
        ? 0
        : (int) Math.min(STRING_PAGE_BYTES, stringBytes - number * STRING_PAGE_BYTES);
  }

  /** Returns a page of a whole value. */
  public static ByteString pageOf(ByteString value, long number) {
    int bytes = pageBytes(value.size(), number);
    int start = bytes == 0 ? 0 : (int) number * STRING_PAGE_BYTES;
    return value.substring(start, start + bytes);
  }

  /** Returns a page of a paged string in its full length. */
  static ByteString page(int stringBytes, long number, LongFunction<@Nullable ByteString> parts) {
    int bytes = pageBytes(stringBytes, number);
    ByteString stored = bytes == 0 ? null : parts.apply(number);
    return stored == null
        ? ZEROS.substring(0, bytes)
        : stored.concat(ZEROS.substring(0, bytes - stored.size()));
  }

  /** Returns the whole value of a paged string. */
  public static ByteString join(int stringBytes, LongFunction<@Nullable ByteString> parts) {
    byte[] value = new byte[stringBytes];
    for (int start = 0; start < stringBytes; start += STRING_PAGE_BYTES) {
      ByteString stored = parts.apply(start / STRING_PAGE_BYTES);
      if (stored != null) {
        stored.copyTo(value, start);
      }
    }
    return UnsafeByteOperations.unsafeWrap(value);
  }
}
