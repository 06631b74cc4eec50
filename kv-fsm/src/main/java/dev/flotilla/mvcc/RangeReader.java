package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Executes etcd range requests on the MVCC store, within a budget of keys and bytes per call. */
final class RangeReader {
  /** The maximum number of keys that one query may read just to count them. */
  private static final int MAX_COUNTED_KEYS = 10_000;

  private static final int MAX_COUNTED_BYTES = 32 << 20;

  private final MvccState state;
  private final KeyScan keys;
  private final KeyCounts counts;

  RangeReader(MvccState state, KeyScan keys) {
    this.state = state;
    this.keys = keys;
    this.counts = new KeyCounts(state, keys, KeyCounts.MAX_MEMORY_BYTES);
  }

  /** The remaining read budget of a call, shared by the ranges of a transaction. */
  static final class ReadBudget {
    private int keys;
    private long bytes;

    ReadBudget(int keys, long bytes) {
      this.keys = keys;
      this.bytes = bytes;
    }

    boolean isExhausted() {
      return keys <= 0 || bytes <= 0;
    }

    void spend(int moreBytes) {
      keys--;
      bytes -= moreBytes;
    }

    private void refund(int lessBytes) {
      bytes += lessBytes;
    }
  }

  /** The portion of a range that fit into the budget, and the first unread key, if any. */
  record Chunk(RangeResponse.Builder response, long revision, @Nullable ByteString next) {}

  /**
   * Reads a range until the budget is exhausted.
   *
   * @param trimsEarly whether a sorted range drops the keys beyond its limit before it gives up
   * @throws RefusedException if the request has no key, or its revision cannot be read
   */
  Chunk read(RangeRequest range, ReadBudget budget, boolean trimsEarly) {
    long revision = revisionOf(range);
    ResultCollector collector = new ResultCollector(range, budget);
    keys.scan(
        KeyInterval.of(range.getKey(), range.getRangeEnd()),
        revision,
        trimsEarly ? collector::trimAndVisit : collector::visit);
    return new Chunk(collector.response(), revision, collector.next);
  }

  /**
   * Like {@link #read}, but reuses cached counts where only the number of keys is needed. How much
   * fits the budget then depends on earlier queries, so replicated commands may not use this.
   */
  Chunk readPage(RangeRequest range, ReadBudget budget) {
    long revision = revisionOf(range);
    KeyInterval interval = KeyInterval.of(range.getKey(), range.getRangeEnd());
    ResultCollector collector = new ResultCollector(range, budget);
    keys.scan(interval, revision, collector::visitUntilOnlyCounting);
    if (collector.next == null || !collector.onlyCounts()) {
      return new Chunk(collector.response(), revision, collector.next);
    }
    KeyCounts.Count remaining =
        counts.count(
            interval.startingAt(collector.next),
            revision,
            new ReadBudget(MAX_COUNTED_KEYS, MAX_COUNTED_BYTES));
    collector.count += remaining.keys();
    return new Chunk(collector.response(), revision, remaining.next());
  }

  private long revisionOf(RangeRequest range) {
    if (range.getKey().isEmpty()) {
      throw new RefusedException(Status.STATUS_KEY_MISSING);
    }
    long revision = range.getRevision() <= 0 ? state.revision() : range.getRevision();
    checkReadable(revision);
    return revision;
  }

  void checkReadable(long revision) {
    if (revision > state.revision()) {
      throw new RefusedException(Status.STATUS_FUTURE_REVISION);
    }
    if (revision < state.compactRevision()) {
      throw new RefusedException(Status.STATUS_COMPACTED);
    }
  }

  private static final class ResultCollector {
    /** A sorted result is trimmed once it exceeds the limit by this many keys. */
    private static final int MAX_SURPLUS = 1_000;

    private final RangeRequest range;
    private final ReadBudget budget;

    /** The requested sort order, or null for ascending key order. */
    private final @Nullable Comparator<KeyValue> order;

    private final boolean valueNeeded;
    private final int limit;
    private final List<KeyValue> found = new ArrayList<>();
    private long count;
    private boolean more;
    private @Nullable ByteString next;

    ResultCollector(RangeRequest range, ReadBudget budget) {
      this.range = range;
      this.budget = budget;
      this.order = order(range);
      this.valueNeeded =
          !range.getKeysOnly() || range.getSortTarget() == RangeRequest.SortTarget.VALUE;
      this.limit =
          range.getLimit() <= 0
              ? Integer.MAX_VALUE - MAX_SURPLUS
              : (int) Math.min(range.getLimit(), Integer.MAX_VALUE - MAX_SURPLUS);
    }

    /** Returns whether further keys affect only the count. */
    boolean onlyCounts() {
      return range.getCountOnly() || (order == null && more);
    }

    boolean visitUntilOnlyCounting(ByteString key, VersionedValue value) {
      if (onlyCounts()) {
        next = key;
        return false;
      }
      return visit(key, value);
    }

    boolean trimAndVisit(ByteString key, VersionedValue value) {
      if (order != null && budget.isExhausted()) {
        sortAndTrim(order);
      }
      return visit(key, value);
    }

    boolean visit(ByteString key, VersionedValue value) {
      if (budget.isExhausted()) {
        next = key;
        return false;
      }
      count++;
      if (range.getCountOnly() || !matchesFilters(value)) {
        budget.spend(0);
      } else if (order == null && found.size() == limit) {
        budget.spend(0);
        more = true;
      } else {
        KeyValue read = value.toProto(key, valueNeeded);
        budget.spend(read.getSerializedSize());
        found.add(read);
        if (order != null && found.size() == limit + MAX_SURPLUS) {
          sortAndTrim(order);
        }
      }
      return true;
    }

    private boolean matchesFilters(VersionedValue value) {
      return isWithin(value.revision(), range.getMinModRevision(), range.getMaxModRevision())
          && isWithin(
              value.createRevision(), range.getMinCreateRevision(), range.getMaxCreateRevision());
    }

    private static boolean isWithin(long revision, long min, long max) {
      return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    private void sortAndTrim(Comparator<KeyValue> by) {
      found.sort(by);
      while (found.size() > limit) {
        budget.refund(found.removeLast().getSerializedSize());
        more = true;
      }
    }

    RangeResponse.Builder response() {
      if (order != null) {
        sortAndTrim(order);
      }
      RangeResponse.Builder response = RangeResponse.newBuilder().setCount(count).setMore(more);
      if (range.getKeysOnly() && valueNeeded) {
        found.forEach(kv -> response.addKvs(kv.toBuilder().clearValue()));
      } else {
        response.addAllKvs(found);
      }
      return response;
    }

    private static @Nullable Comparator<KeyValue> order(RangeRequest range) {
      try {
        return RangeOrder.of(range).orElse(null);
      } catch (IllegalArgumentException e) {
        throw new RefusedException(Status.STATUS_INVALID, String.valueOf(e.getMessage()));
      }
    }
  }
}
