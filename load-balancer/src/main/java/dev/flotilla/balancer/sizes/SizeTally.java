package dev.flotilla.balancer.sizes;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.FolderSum;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.kv.v1.SizedKey;
import dev.flotilla.range.RangeOrder;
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
final class SizeTally {
  /** The memory limit for the per-prefix entries. */
  static final int MAX_BYTES = 4 << 20;

  /** The approximate memory of an entry, excluding its name. */
  private static final int FOLDER_BYTES = 192;

  private static final Comparator<SizedKey> LARGEST_FIRST =
      Comparator.comparingLong(SizedKey::getBytes)
          .reversed()
          .thenComparing(SizedKey::getKey, RangeOrder.BYTES);

  /**
   * The totals of one sub-prefix.
   *
   * @param name the sub-prefix, relative to the scanned prefix
   * @param lostBytes the maximum number of bytes by which evictions may have reduced the total
   */
  record Folder(ByteString name, Amount amount, long lostBytes) {
    long mostBytes() {
      return amount.bytes() + lostBytes;
    }
  }

  private final int maxLargest;
  private final Map<ByteString, Folder> folders = new HashMap<>();
  private List<SizedKey> largest = List.of();
  private Amount total = Amount.NONE;
  private Amount direct = Amount.NONE;
  private long heldBytes;

  /** An upper bound on the size of any evicted sub-prefix. */
  private long lostBytes;

  SizeTally(int maxLargest) {
    this.maxLargest = maxLargest;
  }

  void add(SizeSums sums) {
    for (FolderSum sum : sums.getFoldersList()) {
      Amount amount = new Amount(sum.getKeys(), sum.getBytes(), sum.getKeysWithTtl());
      total = total.plus(amount);
      if (sum.getName().isEmpty()) {
        direct = direct.plus(amount);
      } else {
        addToFolder(sum.getName(), amount);
      }
    }
    largest =
        Stream.concat(largest.stream(), sums.getLargestList().stream())
            .sorted(LARGEST_FIRST)
            .limit(maxLargest)
            .toList();
  }

  private void addToFolder(ByteString name, Amount amount) {
    Folder known = folders.get(name);
    if (known != null) {
      folders.put(name, new Folder(known.name, known.amount.plus(amount), known.lostBytes));
      return;
    }
    folders.put(name, new Folder(name, amount, lostBytes));
    heldBytes += FOLDER_BYTES + name.size();
    if (heldBytes > MAX_BYTES) {
      forgetSmallest();
    }
  }

  private void forgetSmallest() {
    List<Folder> smallestFirst = new ArrayList<>(folders.values());
    smallestFirst.sort(Comparator.comparingLong(Folder::mostBytes));
    for (int i = 0; heldBytes > MAX_BYTES / 2; i++) {
      Folder folder = smallestFirst.get(i);
      folders.remove(folder.name);
      heldBytes -= FOLDER_BYTES + folder.name.size();
      lostBytes = Math.max(lostBytes, folder.mostBytes());
    }
  }

  Amount total() {
    return total;
  }

  /** Returns the totals of the keys that have no sub-prefix. */
  Amount direct() {
    return direct;
  }

  /** Returns the largest sub-prefixes, in descending order of size. */
  List<Folder> folders(int limit) {
    return folders.values().stream()
        .sorted(
            Comparator.comparingLong((Folder folder) -> -folder.amount.bytes())
                .thenComparing(Folder::name, RangeOrder.BYTES))
        .limit(limit)
        .toList();
  }

  List<SizedKey> largest() {
    return largest;
  }

  /** Returns the size that a key must exceed to be among the largest keys. */
  long largerThan() {
    return largest.isEmpty() || largest.size() < maxLargest ? 0 : largest.getLast().getBytes();
  }
}
