package dev.flotilla.common.range;

import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangePage;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Merges the pages of a range into one response. All pages are read at the first page's revision,
 * from any replica.
 *
 * <pre>
 *   RangePages pages = new RangePages(range);
 *   for (Optional&lt;RangeRequest&gt; next = Optional.of(pages.first()); next.isPresent(); ) {
 *     next = pages.add(query(next.get()));
 *   }
 *   return pages.response();
 * </pre>
 */
public final class RangePages {
  /** The memory overhead of a key beyond its encoded size. */
  private static final long OBJECT_BYTES = 128;

  private final RangeRequest range;
  private final Optional<Comparator<KeyValue>> order;
  private final List<KeyValue> kvs = new ArrayList<>();
  private long count;
  private boolean more;
  private long bytes;
  private long limit;

  public RangePages(RangeRequest range) {
    this.range = range;
    this.limit = range.getLimit();
    this.order = RangeOrder.of(range);
  }

  /** Returns the request for the first page. */
  public RangeRequest first() {
    // Pages that are sorted by value can only be merged with their values.
    return isSortedByValue() ? range.toBuilder().setKeysOnly(false).build() : range;
  }

  private boolean isSortedByValue() {
    return range.getSortTarget() == RangeRequest.SortTarget.VALUE;
  }

  /** Adds a page; returns the request for the next one, if there is one. */
  public Optional<RangeRequest> add(RangePage page) {
    kvs.addAll(page.getResponse().getKvsList());
    bytes += sizeOf(page.getResponse().getKvsList());
    count += page.getResponse().getCount();
    more |= page.getResponse().getMore();
    if (limit > 0 && kvs.size() > limit) {
      order.ifPresent(kvs::sort);
      List<KeyValue> surplus = kvs.subList((int) limit, kvs.size());
      bytes -= sizeOf(surplus);
      surplus.clear();
      more = true;
    }
    if (page.getNextKey().isEmpty()) {
      return Optional.empty();
    }
    RangeRequest.Builder next =
        first().toBuilder().setKey(page.getNextKey()).setRevision(page.getRevision());
    if (order.isEmpty() && limit > 0) {
      next.setLimit(Math.max(1, limit - kvs.size()));
      // Once the limit is exceeded, the remaining keys are only counted.
      next.setCountOnly(more || range.getCountOnly());
    }
    return Optional.of(next.build());
  }

  /** Returns the approximate memory used by the keys collected so far. */
  public long bytes() {
    return bytes;
  }

  private static long sizeOf(List<KeyValue> kvs) {
    return kvs.stream().mapToLong(kv -> OBJECT_BYTES + kv.getSerializedSize()).sum();
  }

  /**
   * Lowers the limit to the number of keys collected so far, if the request has a limit and is in
   * key order, and returns whether it did. The client then sees {@code more} set, and continues
   * after the last key as if it had reached its own limit.
   */
  public boolean truncate() {
    boolean possible = order.isEmpty() && limit > 0 && !kvs.isEmpty();
    if (possible) {
      limit = kvs.size();
    }
    return possible;
  }

  /** Returns the merged response, without a header. */
  public RangeResponse response() {
    order.ifPresent(kvs::sort);
    if (range.getKeysOnly() && isSortedByValue()) {
      kvs.replaceAll(kv -> kv.toBuilder().clearValue().build());
    }
    return RangeResponse.newBuilder().addAllKvs(kvs).setCount(count).setMore(more).build();
  }
}
