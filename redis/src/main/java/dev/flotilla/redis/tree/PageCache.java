package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Caches;
import dev.flotilla.memory.MemoryPool;
import java.util.LinkedHashMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * An LRU cache of the B+tree pages that a balancer has read or committed, with one version of each.
 * Lookups specify a stamp, so no invalidation is needed. Up to half of the capacity is reserved for
 * inner pages, so that the leaves of a large tree do not evict them.
 */
public final class PageCache {
  /** The estimated object overhead of one entry. */
  private static final int ENTRY_OVERHEAD_BYTES = 160;

  /** A page above this fraction of the capacity is not cached, as it would evict too many. */
  private static final int MAX_ENTRY_DIVISOR = 8;

  private record PageId(ByteString key, long number) {}

  /** A set of pages in LRU order. */
  private static final class Segment {
    final LinkedHashMap<PageId, ByteString> parts = new LinkedHashMap<>(16, 0.75f, true);
    long bytes;

    void add(PageId id, ByteString part) {
      parts.put(id, part);
      bytes += weight(id.key, part);
    }

    void remove(PageId id) {
      ByteString part = parts.remove(id);
      if (part != null) {
        bytes -= weight(id.key, part);
      }
    }
  }

  private final long maxBytes;

  /** The part of a balancer's memory that this cache may use, or null outside a balancer. */
  private final Caches.@Nullable Share share;

  private final Segment innerPages = new Segment();
  private final Segment leafPages = new Segment();

  public PageCache(long maxBytes) {
    this.maxBytes = maxBytes;
    this.share = null;
  }

  /** Creates a cache that shrinks, on the executor, when the pool is short of memory. */
  public PageCache(MemoryPool memory, Executor executor) {
    this.maxBytes = memory.plan().limit(Account.PAGE_CACHE);
    this.share = memory.caches().open(Account.PAGE_CACHE, executor, this::trim);
  }

  /** Returns whether the bytes are a page with this stamp. */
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
    PageId id = new PageId(key, number);
    ByteString part = innerPages.parts.get(id);
    if (part == null) {
      part = leafPages.parts.get(id);
    }
    return part != null && hasStamp(part, stamp) ? part : null;
  }

  /**
   * Caches a page, replacing any other version of it. The page must not be a slice of a larger
   * buffer, because only its own size is counted.
   */
  public synchronized void put(ByteString key, long number, ByteString part) {
    remove(key, number);
    if (weight(key, part) > maxBytes / MAX_ENTRY_DIVISOR) {
      return;
    }
    (Page.isInner(part) ? innerPages : leafPages).add(new PageId(key, number), part);
    trim();
  }

  private synchronized void trim() {
    long limit = share == null ? maxBytes : share.limit();
    while (bytes() > limit) {
      Segment segment = innerPages.bytes > limit / 2 ? innerPages : leafPages;
      segment.remove(segment.parts.firstEntry().getKey());
    }
    if (share != null) {
      share.setBytes(bytes());
    }
  }

  /** Adds a page that a command has written, which may be a slice of a much larger argument. */
  public void putWritten(ByteString key, long number, ByteString part) {
    put(
        key,
        number,
        Overflow.isPage(part) ? UnsafeByteOperations.unsafeWrap(part.toByteArray()) : part);
  }

  /** Removes a page, for example because it has been deleted. */
  public synchronized void remove(ByteString key, long number) {
    PageId id = new PageId(key, number);
    innerPages.remove(id);
    leafPages.remove(id);
  }

  public synchronized long bytes() {
    return innerPages.bytes + leafPages.bytes;
  }

  private static long weight(ByteString key, ByteString part) {
    return (long) ENTRY_OVERHEAD_BYTES + key.size() + part.size();
  }
}
