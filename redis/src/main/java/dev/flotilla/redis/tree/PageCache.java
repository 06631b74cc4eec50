package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import java.util.LinkedHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The pages that a balancer has last read or committed. A stamp names one content for ever, so
 * nothing is invalidated. It keeps one version of each part, and drops the least recently used.
 * Inner pages keep up to half of the room, or the leaves of a large tree would push them out.
 */
public final class PageCache {
  /** What the objects of one entry take. */
  private static final int ENTRY_OVERHEAD_BYTES = 160;

  /** One large element must not push out more than this share of the pages. */
  private static final int MAX_SHARE = 8;

  private record Name(ByteString key, long number) {}

  /** Parts in the order of their last use. */
  private static final class Shelf {
    final LinkedHashMap<Name, ByteString> parts = new LinkedHashMap<>(16, 0.75f, true);
    long bytes;

    void add(Name name, ByteString part) {
      parts.put(name, part);
      bytes += weight(name.key, part);
    }

    void remove(Name name) {
      ByteString part = parts.remove(name);
      if (part != null) {
        bytes -= weight(name.key, part);
      }
    }
  }

  private final LongSupplier limit;
  private final Shelf innerPages = new Shelf();
  private final Shelf others = new Shelf();

  public PageCache(long maxBytes) {
    this(() -> maxBytes);
  }

  /**
   * @param limit in bytes; call {@link #trim} when it falls
   */
  public PageCache(LongSupplier limit) {
    this.limit = limit;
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
    Name name = new Name(key, number);
    ByteString part = innerPages.parts.get(name);
    if (part == null) {
      part = others.parts.get(name);
    }
    return part != null && hasStamp(part, stamp) ? part : null;
  }

  /**
   * @param part counts with its own size, so it must not be a slice of a larger buffer
   */
  public synchronized void put(ByteString key, long number, ByteString part) {
    remove(key, number);
    if (weight(key, part) > limit.getAsLong() / MAX_SHARE) {
      return;
    }
    (Page.isInner(part) ? innerPages : others).add(new Name(key, number), part);
    trim();
  }

  /** Evicts pages until the rest fits the limit. */
  public synchronized void trim() {
    long maxBytes = limit.getAsLong();
    while (bytes() > maxBytes) {
      Shelf shelf = innerPages.bytes > maxBytes / 2 ? innerPages : others;
      shelf.remove(shelf.parts.firstEntry().getKey());
    }
  }

  /** Frees the room of a part that is deleted. */
  public synchronized void remove(ByteString key, long number) {
    Name name = new Name(key, number);
    innerPages.remove(name);
    others.remove(name);
  }

  public synchronized long bytes() {
    return innerPages.bytes + others.bytes;
  }

  private static long weight(ByteString key, ByteString part) {
    return (long) ENTRY_OVERHEAD_BYTES + key.size() + part.size();
  }
}
