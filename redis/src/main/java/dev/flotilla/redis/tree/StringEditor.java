package dev.flotilla.redis.tree;

import static dev.flotilla.common.operation.ValueLimits.STRING_PAGE_BYTES;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.view.StringPages;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads and writes ranges of {@link StringPages}, and buffers the writes until {@link #save}. */
final class StringEditor {
  private final StringPages pages;
  private final Map<Integer, ByteString> changed = new LinkedHashMap<>();
  private int size;

  StringEditor(StringPages pages) {
    this.pages = pages;
    this.size = pages.size();
  }

  boolean exists() {
    return pages.exists();
  }

  int size() {
    return size;
  }

  boolean hasMissingPages() {
    return pages.hasMissingPages();
  }

  private ByteString page(int number) {
    ByteString page = changed.get(number);
    return page != null ? page : pages.page(number);
  }

  /** Returns a range, which must end within the string. */
  ByteString read(int from, int to) {
    pages.countRead(to - from);
    List<ByteString> pieces = new ArrayList<>();
    for (int at = from; at < to; ) {
      int start = at % STRING_PAGE_BYTES;
      int length = Math.min(STRING_PAGE_BYTES - start, to - at);
      ByteString page = page(at / STRING_PAGE_BYTES);
      ByteString stored =
          page.substring(Math.min(start, page.size()), Math.min(start + length, page.size()));
      pieces.add(stored);
      StringChunks.addZeros(pieces, length - stored.size());
      at += length;
    }
    return ByteString.copyFrom(pieces);
  }

  void grow(int newSize) {
    size = Math.max(size, newSize);
  }

  /** Overwrites a range, which must end within the string. */
  void write(int offset, ByteString bytes) {
    for (int done = 0; done < bytes.size(); ) {
      int number = (offset + done) / STRING_PAGE_BYTES;
      int start = (offset + done) % STRING_PAGE_BYTES;
      int length = Math.min(STRING_PAGE_BYTES - start, bytes.size() - done);
      ByteString before = page(number);
      byte[] after = new byte[Math.max(before.size(), start + length)];
      before.copyTo(after, 0);
      bytes.substring(done, done + length).copyTo(after, start);
      changed.put(number, UnsafeByteOperations.unsafeWrap(after));
      done += length;
    }
  }

  void save() {
    pages.save(size, changed);
  }
}
