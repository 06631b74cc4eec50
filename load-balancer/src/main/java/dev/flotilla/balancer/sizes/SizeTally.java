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
 * The sums of a walk so far, in bounded memory. Not thread-safe.
 *
 * <p>The total, the keys outside folders and the largest keys are always exact. When there are too
 * many folders, the smaller half is forgotten. A folder that is met after that may have been
 * forgotten before, so its sums are lower bounds. It is ranked as if it had lost the most that any
 * folder has, so one with a large share of the bytes is never forgotten for good (lossy counting).
 */
final class SizeTally {
  /** What the folders may take. */
  static final int MAX_BYTES = 4 << 20;

  /** About what a folder takes beside its name. */
  private static final int FOLDER_BYTES = 192;

  private static final Comparator<SizedKey> LARGEST_FIRST =
      Comparator.comparingLong(SizedKey::getBytes)
          .reversed()
          .thenComparing(SizedKey::getKey, RangeOrder.BYTES);

  /**
   * @param name without the walk's prefix
   * @param lostBytes so many more may have been forgotten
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

  /** The most bytes that a forgotten folder has. */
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

  /** The keys that lie in no folder. */
  Amount direct() {
    return direct;
  }

  /** The largest first. */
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

  /** A key must have more bytes than this to be among the largest. */
  long largerThan() {
    return largest.isEmpty() || largest.size() < maxLargest ? 0 : largest.getLast().getBytes();
  }
}
