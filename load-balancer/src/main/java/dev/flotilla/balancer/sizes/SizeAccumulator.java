package dev.flotilla.balancer.sizes;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.proto.kv.v1.FolderSum;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.kv.v1.SizedKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Accumulates the results of a key size scan in bounded memory. Keys are grouped by sub-prefix, the
 * part of the key up to a separator, which the protobuf messages call a folder. Not thread-safe.
 *
 * <p>The grand total, the total of the keys without a sub-prefix, and the largest keys are always
 * exact. Sub-prefixes use lossy counting: when there are too many, the smaller half is evicted. A
 * sub-prefix that is added later may have been evicted before, so its totals are lower bounds.
 * Eviction ranks it by its upper bound, so a sub-prefix with a large share of the bytes is never
 * lost permanently.
 */
final class SizeAccumulator {
  /** The memory limit for the per-prefix entries. */
  static final int MAX_BYTES = 4 << 20;

  /** The approximate memory of an entry, excluding its name. */
  private static final int ENTRY_OVERHEAD_BYTES = 192;

  private static final Comparator<SizedKey> LARGEST_FIRST =
      Comparator.comparingLong(SizedKey::getBytes)
          .reversed()
          .thenComparing(SizedKey::getKey, RangeOrder.BYTES);

  /**
   * The totals of one sub-prefix.
   *
   * @param name the sub-prefix, relative to the scanned prefix
   * @param maxErrorBytes the maximum number of bytes by which evictions may have reduced the total
   */
  record PrefixEntry(ByteString name, KeyTotals totals, long maxErrorBytes) {
    long upperBoundBytes() {
      return totals.bytes() + maxErrorBytes;
    }
  }

  private final int maxLargest;
  private final Map<ByteString, PrefixEntry> prefixes = new HashMap<>();
  private List<SizedKey> largest = List.of();
  private KeyTotals total = KeyTotals.NONE;
  private KeyTotals direct = KeyTotals.NONE;
  private long heldBytes;

  /** An upper bound on the size of any evicted sub-prefix. */
  private long maxErrorBytes;

  SizeAccumulator(int maxLargest) {
    this.maxLargest = maxLargest;
  }

  void add(SizeSums sums) {
    for (FolderSum sum : sums.getFoldersList()) {
      KeyTotals totals = new KeyTotals(sum.getKeys(), sum.getBytes(), sum.getKeysWithTtl());
      total = total.plus(totals);
      if (sum.getName().isEmpty()) {
        direct = direct.plus(totals);
      } else {
        addToPrefix(sum.getName(), totals);
      }
    }
    largest =
        Stream.concat(largest.stream(), sums.getLargestList().stream())
            .sorted(LARGEST_FIRST)
            .limit(maxLargest)
            .toList();
  }

  private void addToPrefix(ByteString name, KeyTotals totals) {
    PrefixEntry existing = prefixes.get(name);
    if (existing != null) {
      prefixes.put(
          name,
          new PrefixEntry(existing.name, existing.totals.plus(totals), existing.maxErrorBytes));
      return;
    }
    prefixes.put(name, new PrefixEntry(name, totals, maxErrorBytes));
    heldBytes += ENTRY_OVERHEAD_BYTES + name.size();
    if (heldBytes > MAX_BYTES) {
      evictSmallest();
    }
  }

  private void evictSmallest() {
    List<PrefixEntry> smallestFirst = new ArrayList<>(prefixes.values());
    smallestFirst.sort(Comparator.comparingLong(PrefixEntry::upperBoundBytes));
    for (int i = 0; heldBytes > MAX_BYTES / 2; i++) {
      PrefixEntry entry = smallestFirst.get(i);
      prefixes.remove(entry.name);
      heldBytes -= ENTRY_OVERHEAD_BYTES + entry.name.size();
      maxErrorBytes = Math.max(maxErrorBytes, entry.upperBoundBytes());
    }
  }

  KeyTotals total() {
    return total;
  }

  /** Returns the totals of the keys that have no sub-prefix. */
  KeyTotals direct() {
    return direct;
  }

  /** Returns the largest sub-prefixes, in descending order of size. */
  List<PrefixEntry> prefixes(int limit) {
    return prefixes.values().stream()
        .sorted(
            Comparator.comparingLong((PrefixEntry entry) -> -entry.totals.bytes())
                .thenComparing(PrefixEntry::name, RangeOrder.BYTES))
        .limit(limit)
        .toList();
  }

  List<SizedKey> largest() {
    return largest;
  }

  /** Returns the size that a key must exceed to be among the largest keys. */
  long largestKeyThreshold() {
    return largest.isEmpty() || largest.size() < maxLargest ? 0 : largest.getLast().getBytes();
  }
}
