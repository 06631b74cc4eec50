package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the keys in a range of the MVCC store without rereading all of them. As in etcd, a range
 * response includes the count of the whole range, so a paginating client would otherwise cause a
 * scan of all remaining keys for each page.
 *
 * <p>The class caches the key counts of blocks (subranges) at a given revision, and adjusts them to
 * a nearby revision by replaying the history. The cache exists only in memory and serves only
 * queries, so it adds no cost to writes and no command's result depends on it.
 */
final class KeyCounts {
  private static final int BLOCK_KEYS = 128;
  private static final int BLOCK_BYTES = 1 << 20;

  /** Ranges with fewer keys than this are counted without the cache. */
  private static final int MIN_CACHED_KEYS = 32;

  /** Several revisions are cached, so that distant readers do not evict each other's blocks. */
  private static final int MAX_REVISIONS = 4;

  /** Bounds of the limit on the history events that are replayed to adjust cached counts. */
  private static final int MIN_EVENTS = 1_000;

  private static final int MAX_EVENTS = 20_000;
  private static final int MAX_EVENT_BYTES = 4 << 20;

  /** Memory for the blocks of one revision. */
  static final int MAX_MEMORY_BYTES = 2 << 20;

  private static final int BLOCK_OVERHEAD_BYTES = 160;

  /** A count, with the first key that was not counted, or null if the count is complete. */
  record Count(long keys, @Nullable ByteString next) {}

  private record Block(ByteString end, long keys) {}

  private final MvccState state;
  private final KeyScan scan;
  private final int maxMemoryBytes;

  /** The cached blocks of each revision, most recently used first. */
  private final Deque<Blocks> cache = new ArrayDeque<>();

  KeyCounts(MvccState state, KeyScan scan, int maxMemoryBytes) {
    this.maxMemoryBytes = maxMemoryBytes;
    this.state = state;
    this.scan = scan;
  }

  /**
   * Counts the keys in the interval, stopping early once the query has read as many keys or bytes
   * as {@code budget} allows. The store must have no uncommitted changes.
   */
  Count count(KeyInterval interval, long revision, RangeReader.ReadBudget budget) {
    Count initial = countByScan(interval, revision, MIN_CACHED_KEYS, budget);
    long keys = initial.keys();
    ByteString next = initial.next();
    if (next == null) {
      return initial;
    }
    Blocks blocks = blocksAt(revision);
    while (next != null && !budget.isExhausted()) {
      Count part = blocks.countNextBlock(interval.startingAt(next), budget);
      keys += part.keys();
      next = part.next() != null && interval.isBeforeEnd(part.next()) ? part.next() : null;
    }
    return new Count(keys, next);
  }

  /** Counts keys by scanning them, up to about one block. */
  private Count countByScan(
      KeyInterval interval, long revision, int limit, RangeReader.ReadBudget budget) {
    RangeReader.ReadBudget block = new RangeReader.ReadBudget(limit, BLOCK_BYTES);
    Count[] count = {new Count(0, null)};
    scan.scan(
        interval,
        revision,
        (key, value) -> {
          budget.spend(key.size() + value.valueBytes());
          block.spend(key.size() + value.valueBytes());
          count[0] =
              new Count(count[0].keys() + 1, block.isExhausted() ? KeyInterval.after(key) : null);
          return !block.isExhausted();
        });
    return count[0];
  }

  private Blocks blocksAt(long revision) {
    cache.removeIf(
        blocks -> blocks.revision < state.compactRevision() || blocks.revision > state.revision());
    Blocks nearest =
        cache.stream()
            .min(Comparator.comparingLong(blocks -> Math.abs(blocks.revision - revision)))
            .orElse(null);
    if (nearest != null && nearest.moveTo(revision)) {
      cache.remove(nearest);
    } else {
      nearest = new Blocks(revision);
    }
    cache.addFirst(nearest);
    if (cache.size() > MAX_REVISIONS) {
      cache.removeLast();
    }
    return nearest;
  }

  private final class Blocks {
    /** The blocks, which do not overlap, by start key. */
    private final NavigableMap<ByteString, Block> blocks = new TreeMap<>(RangeOrder.BYTES);

    private long revision;
    private long memoryBytes;

    /** The most keys of a block. Merging leaves room for a block to double. */
    private long maxBlockKeys = 2 * BLOCK_KEYS;

    Blocks(long revision) {
      this.revision = revision;
    }

    /** Counts from the start of the interval to the next boundary of a block. */
    Count countNextBlock(KeyInterval interval, RangeReader.ReadBudget budget) {
      ByteString start = interval.start();
      Map.Entry<ByteString, Block> known = containing(start);
      if (known != null
          && known.getKey().equals(start)
          && interval.covers(new KeyInterval(start, known.getValue().end()))) {
        return new Count(known.getValue().keys(), known.getValue().end());
      }
      ByteString boundary = known != null ? known.getValue().end() : blocks.higherKey(start);
      KeyInterval part = interval.intersect(new KeyInterval(start, boundary));
      Count read = countByScan(part, revision, BLOCK_KEYS, budget);
      ByteString end = read.next() != null ? read.next() : part.end();
      // Only a bounded range outside all existing blocks becomes a new block.
      if (known == null && end != null) {
        addBlock(start, end, read.keys());
      }
      return new Count(read.keys(), end);
    }

    private void addBlock(ByteString start, ByteString end, long keys) {
      if (memoryBytes > maxMemoryBytes) {
        makeRoom();
      }
      // Copy the keys, because a key from a request may keep the whole request in memory.
      blocks.put(
          ByteString.copyFrom(start.toByteArray()),
          new Block(ByteString.copyFrom(end.toByteArray()), keys));
      memoryBytes += BLOCK_OVERHEAD_BYTES + start.size() + end.size();
    }

    /** Merges blocks, so that a range of any size fits. Drops them if they are too scattered. */
    private void makeRoom() {
      long goalBytes = maxMemoryBytes / 4 * 3;
      mergeNeighbours();
      for (int i = 0; i < 2 && memoryBytes > goalBytes; i++) {
        maxBlockKeys *= 2;
        mergeNeighbours();
      }
      if (memoryBytes > goalBytes) {
        blocks.clear();
        memoryBytes = 0;
        maxBlockKeys = 2 * BLOCK_KEYS;
      }
    }

    private void mergeNeighbours() {
      for (ByteString start = blocks.firstKey(); start != null; ) {
        Block first = Objects.requireNonNull(blocks.get(start));
        Block second = blocks.get(first.end());
        if (second == null || first.keys() + second.keys() > maxBlockKeys / 2) {
          start = blocks.higherKey(start);
        } else {
          blocks.remove(first.end());
          blocks.put(start, new Block(second.end(), first.keys() + second.keys()));
          memoryBytes -= BLOCK_OVERHEAD_BYTES + 2L * first.end().size();
        }
      }
    }

    /** Adjusts the counts to another revision, or only returns false if recounting is cheaper. */
    boolean moveTo(long target) {
      int maxEvents = Math.clamp((long) blocks.size() * BLOCK_KEYS / 4, MIN_EVENTS, MAX_EVENTS);
      if (Math.abs(target - revision) > maxEvents) {
        return false;
      }
      List<VersionedStore.Change> changes = new ArrayList<>();
      RangeReader.ReadBudget budget = new RangeReader.ReadBudget(maxEvents + 1, MAX_EVENT_BYTES);
      // The history's events are stored in revision order. Read those between the two revisions.
      state.scanWithinPrefix(
          MvccKeys.event(Math.min(revision, target) + 1, 0),
          MvccKeys.event(Math.max(revision, target) + 1, 0),
          (key, record) -> {
            changes.add(VersionedStore.Change.parse(key, record));
            budget.spend(record.length);
            return !budget.isExhausted();
          });
      if (budget.isExhausted()) {
        return false;
      }
      boolean forwards = target > revision;
      for (VersionedStore.Change change : forwards ? changes : changes.reversed()) {
        apply(change, forwards ? 1 : -1);
      }
      revision = target;
      return true;
    }

    /** Adjusts a block's count for one change, which has a past record if it replaced a value. */
    private void apply(VersionedStore.Change change, int direction) {
      Map.Entry<ByteString, Block> known = containing(change.key());
      if (known == null
          || (!change.delete()
              && state.get(MvccKeys.past(change.key(), change.revision(), change.offset()))
                  != null)) {
        return; // the key is in no block, or a put has only replaced its value
      }
      Block block = known.getValue();
      long keys = block.keys() + (change.delete() ? -direction : direction);
      if (keys == 0 || keys > maxBlockKeys) {
        // Drop an empty or oversized block. The next count merges or splits its range.
        blocks.remove(known.getKey());
        memoryBytes -= BLOCK_OVERHEAD_BYTES + known.getKey().size() + block.end().size();
      } else {
        blocks.put(known.getKey(), new Block(block.end(), keys));
      }
    }

    private Map.@Nullable Entry<ByteString, Block> containing(ByteString key) {
      Map.Entry<ByteString, Block> found = blocks.floorEntry(key);
      return found != null && RangeOrder.BYTES.compare(key, found.getValue().end()) < 0
          ? found
          : null;
    }
  }
}
