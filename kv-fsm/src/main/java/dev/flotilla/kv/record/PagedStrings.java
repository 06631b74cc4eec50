package dev.flotilla.kv.record;

import static dev.flotilla.common.operation.ValueLimits.STRING_PAGE_BYTES;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Patch;
import dev.flotilla.proto.kv.v1.Put;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Applies patches to strings. A string that is written whole is one record. The first patch of a
 * string of several pages makes it a <i>paged string</i>, whose record has only the size and whose
 * part n is page n. A later patch then rewrites only the pages that it touches. A page that is
 * absent or short is padded with zeros. Clients cannot tell the two forms apart.
 */
public final class PagedStrings {
  private static final ByteString ZEROS =
      UnsafeByteOperations.unsafeWrap(new byte[STRING_PAGE_BYTES]);

  private PagedStrings() {}

  /** Returns the pages to store for a put that leaves a paged string. */
  public static List<PartEdit> edits(@Nullable DataRecord before, Put put) {
    Map<Integer, byte[]> patched = new TreeMap<>();
    for (Patch patch : put.getPatchesList()) {
      ByteString content = patch.getContent();
      for (int done = 0; done < content.size(); ) {
        int at = patch.getOffset() + done;
        int length = Math.min(content.size() - done, STRING_PAGE_BYTES - at % STRING_PAGE_BYTES);
        byte[] page =
            patched.computeIfAbsent(
                at / STRING_PAGE_BYTES, number -> copyOfPage(before, number, put));
        content.substring(done, done + length).copyTo(page, at % STRING_PAGE_BYTES);
        done += length;
      }
    }
    List<PartEdit> edits = new ArrayList<>();
    int unpagedBytes = before == null || before.isPaged() ? 0 : before.valueBytes();
    for (int number = 0; number * STRING_PAGE_BYTES < unpagedBytes; number++) {
      patched.computeIfAbsent(number, unpatched -> copyOfPage(before, unpatched, put));
    }
    patched.forEach((number, page) ->
        edits.add(
            PartEdit.newBuilder()
                .setNumber(number)
                .setContent(UnsafeByteOperations.unsafeWrap(page))
                .build()));
    return edits;
  }

  private static byte[] copyOfPage(@Nullable DataRecord string, int number, Put put) {
    byte[] page = new byte[pageBytes(put.getPatchedBytes(), number)];
    if (string != null) {
      string.page(number).copyTo(page, 0);
    }
    return page;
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
