package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The pages that a balancer has last read or committed. A stamp names one content for ever, so
 * nothing is invalidated. It keeps one version of each part, and drops the least recently used.
 */
public final class PageCache {
  /** What the objects of one entry take. */
  private static final int ENTRY_OVERHEAD_BYTES = 160;

  /** One large element must not push out more than this share of the pages. */
  private static final int MAX_SHARE = 8;

  private record Name(ByteString key, long number) {}

  private final long maxBytes;
  private final Map<Name, ByteString> pages = new LinkedHashMap<>(16, 0.75f, true);
  private long bytes;

  public PageCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Whether the bytes are a page with this stamp. */
  public static boolean hasStamp(ByteString part, long stamp) {
    if (part.size() < Page.STAMP_OFFSET + Long.BYTES) {
      return false;
    }
    long found = 0;
    for (int i = 0; i < Long.BYTES; i++) {
      found = found << 8 | (part.byteAt(Page.STAMP_OFFSET + i) & 0xff);
    }
    return found == stamp;
  }

  public synchronized @Nullable ByteString get(ByteString key, long number, long stamp) {
    ByteString part = pages.get(new Name(key, number));
    return part != null && hasStamp(part, stamp) ? part : null;
  }

  /**
   * @param part counts with its own size, so it must not be a slice of a larger buffer
   */
  public synchronized void put(ByteString key, long number, ByteString part) {
    remove(key, number);
    if (weight(key, part) > maxBytes / MAX_SHARE) {
      return;
    }
    pages.put(new Name(key, number), part);
    bytes += weight(key, part);
    for (Iterator<Map.Entry<Name, ByteString>> oldest = pages.entrySet().iterator();
        bytes > maxBytes; ) {
      Map.Entry<Name, ByteString> entry = oldest.next();
      bytes -= weight(entry.getKey().key(), entry.getValue());
      oldest.remove();
    }
  }

  /** Frees the room of a part that is deleted. */
  public synchronized void remove(ByteString key, long number) {
    ByteString part = pages.remove(new Name(key, number));
    if (part != null) {
      bytes -= weight(key, part);
    }
  }

  public synchronized long bytes() {
    return bytes;
  }

  private static long weight(ByteString key, ByteString part) {
    return (long) ENTRY_OVERHEAD_BYTES + key.size() + part.size();
  }
}
