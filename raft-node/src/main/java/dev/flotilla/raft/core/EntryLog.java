package dev.flotilla.raft.core;

import java.util.List;

/**
 * The Raft log as the algorithm sees it: its bounds, the term of every position, how much of it is
 * on disk, and its entries, new ones from memory and older ones through {@link LogReader}. A
 * "chain" is the checksum of the log up to an index; see {@link LogChain}.
 *
 * <p>The stored log lags behind this one, because the node writes new entries only after {@link
 * RaftCore#step} has emitted them. So entries above {@code durableIndex} always come from memory.
 *
 * <p>Invariant: {@code base.index <= durableIndex <= lastIndex}; the cache holds at least {@code
 * durableIndex + 1 .. lastIndex}.
 */
final class EntryLog {
  /** The least cached tail, which serves retransmissions and a follower that becomes leader. */
  private static final long MIN_CACHED_BYTES = 64 << 10;

  private final LogReader stored;
  private final TermIndex terms;
  private final LogChain chain;

  /** The newest entries: all that are not durable yet, and some that are. */
  private final UnstableLog cache;

  private final long maxCachedBytes;

  /** The position before the log's first entry. Never decreases. */
  private SnapshotMeta base;

  /**
   * The index of the last entry. Decreases only when a conflicting tail is truncated, never below
   * the commit index.
   */
  private long lastIndex;

  /** The index up to which the stored log is durable and identical to this log. */
  private long durableIndex;

  /** The last slice read. Followers with equal progress are sent the same list. */
  private List<Entry> sharedSlice = List.of();

  private long sharedFrom;
  private long sharedTo;
  private long sharedMaxBytes;

  EntryLog(LogReader stored, long maxCachedBytes) {
    this.stored = stored;
    this.maxCachedBytes = maxCachedBytes;
    base = stored.base();
    lastIndex = stored.lastIndex();
    durableIndex = lastIndex;
    terms = new TermIndex(base.index(), base.term());
    chain = new LogChain(base);
    cache = new UnstableLog(lastIndex + 1);
    if (lastIndex < base.index()) {
      throw new IllegalStateException(
          "log ends at " + lastIndex + " before its base " + base.index());
    }
  }

  /** Records the term and checksum of a stored entry during startup. */
  void recover(Entry entry) {
    terms.append(entry.index(), entry.term());
    chain.append(entry);
  }

  SnapshotMeta base() {
    return base;
  }

  long lastIndex() {
    return lastIndex;
  }

  long lastTerm() {
    return terms.termAt(lastIndex);
  }

  long durableIndex() {
    return durableIndex;
  }

  boolean hasTermAt(long index) {
    return index >= base.index() && index <= lastIndex;
  }

  /** Returns whether the entries from this index on are in memory. */
  boolean isCached(long index) {
    return index >= cache.first();
  }

  long termAt(long index) {
    if (!hasTermAt(index)) {
      throw new IllegalStateException(
          "term of " + index + " is outside the log " + base.index() + ".." + lastIndex);
    }
    return terms.termAt(index);
  }

  boolean matches(long index, long term) {
    return hasTermAt(index) && terms.termAt(index) == term;
  }

  /** Returns the checksum of the log up to {@code index}, or 0 if unknown. */
  int checksumAt(long index) {
    return hasTermAt(index) ? chain.at(index) : LogChain.UNKNOWN;
  }

  /**
   * Returns the first index at which another log has the same term but a different checksum, or -1
   * if there is none. If corruption has destroyed this log's earlier entries, its checksum is
   * unknown, and it adopts the other log's.
   *
   * @param otherChecksum the other log's checksum at {@code index}
   * @param next the other log's entries after {@code index}
   */
  long firstDifference(long index, int otherChecksum, List<Entry> next) {
    if (differs(index, otherChecksum)) {
      return index;
    }
    if (index == lastIndex) {
      chain.adoptLastIfUnknown(otherChecksum);
      return -1; // the usual case: all entries are new
    }
    int other = otherChecksum;
    for (Entry entry : next) {
      if (entry.index() > lastIndex
          || (entry.index() >= base.index() && !matches(entry.index(), entry.term()))) {
        break;
      }
      other = chain.extend(other, entry);
      if (differs(entry.index(), other)) {
        return entry.index();
      }
      if (entry.index() == lastIndex) {
        chain.adoptLastIfUnknown(other);
      }
    }
    return -1;
  }

  private boolean differs(long index, int otherChecksum) {
    int own = checksumAt(index);
    return own != LogChain.UNKNOWN && otherChecksum != LogChain.UNKNOWN && own != otherChecksum;
  }

  /** Returns the largest index up to {@code index} whose term is at most {@code term}. */
  long lastIndexWithTermAtMost(long index, long term) {
    return terms.lastIndexWithTermAtMost(Math.min(index, lastIndex), term);
  }

  /**
   * Returns whether a log with the given last position is at least as up to date as this one (Raft
   * thesis §3.6.1). Terms are compared before indexes (hazard H14 in docs/internals/hazards.md).
   */
  boolean isUpToDate(long otherLastIndex, long otherLastTerm) {
    long ownTerm = lastTerm();
    return otherLastTerm > ownTerm || (otherLastTerm == ownTerm && otherLastIndex >= lastIndex);
  }

  void append(Entry entry) {
    terms.append(entry.index(), entry.term());
    chain.append(entry);
    cache.append(entry);
    lastIndex = entry.index();
  }

  /** Removes {@code index} and everything after it. None of it may be committed. */
  void truncateFrom(long index) {
    if (index <= base.index() || index > lastIndex) {
      throw new IllegalStateException(
          "cut at " + index + " of a log " + base.index() + ".." + lastIndex);
    }
    terms.truncateFrom(index);
    chain.truncateFrom(index);
    cache.truncateFrom(index);
    lastIndex = index - 1;
    durableIndex = Math.min(durableIndex, lastIndex);
    forgetSlice();
  }

  /**
   * Records that the log is durable up to {@code index}, and returns whether the durable index
   * grew. The call is ignored unless that position still holds an entry of {@code term} (hazard
   * H23): otherwise the tail was replaced, and its new entries may not be on disk. Equal index and
   * term mean equal logs up to there (log matching).
   */
  boolean markDurable(long index, long term) {
    if (index <= durableIndex || !matches(index, term)) {
      return false;
    }
    durableIndex = index;
    cache.evict(maxCachedBytes, durableIndex);
    return true;
  }

  /**
   * Removes entries from memory that are applied and were sent to all followers. If entries stayed
   * until the cache is full, each would live long enough for the garbage collector to copy it,
   * which makes GC pauses ten times as long.
   */
  void evictApplied(long appliedIndex, List<Progress> followers) {
    long evictUpTo = Math.min(appliedIndex, durableIndex);
    for (Progress follower : followers) {
      // Followers that are further behind are already served from disk.
      if (follower.nextIndex >= cache.first()) {
        evictUpTo = Math.min(evictUpTo, follower.nextIndex - 1);
      }
    }
    cache.evict(MIN_CACHED_BYTES, evictUpTo);
  }

  /** See {@link LogCache#trim}. Also drops the last slice, which may have come from the disk. */
  long trimCache(long maxBytes) {
    forgetSlice();
    cache.evict(maxBytes, durableIndex);
    return cache.bytes();
  }

  void compactTo(SnapshotMeta newBase) {
    terms.compactTo(newBase.index());
    chain.compactTo(newBase.index());
    cache.dropThrough(newBase.index());
    base = newBase;
    forgetSlice();
  }

  void resetTo(SnapshotMeta newBase) {
    terms.reset(newBase.index(), newBase.term());
    chain.reset(newBase);
    cache.reset(newBase.index() + 1);
    base = newBase;
    lastIndex = newBase.index();
    durableIndex = newBase.index();
    forgetSlice();
  }

  /** Returns the entries in the inclusive range, limited in size as by {@link LogReader#read}. */
  List<Entry> slice(long from, long to, long maxBytes) {
    if (from <= base.index() || to > lastIndex || from > to) {
      throw new IllegalStateException(
          from + ".." + to + " is outside the log " + (base.index() + 1) + ".." + lastIndex);
    }
    if (from == sharedFrom && to == sharedTo && maxBytes == sharedMaxBytes) {
      return sharedSlice;
    }
    List<Entry> slice =
        isCached(from)
            ? cache.slice(from, to, maxBytes)
            : stored.read(from, Math.min(to, cache.first() - 1), maxBytes);
    sharedSlice = slice;
    sharedFrom = from;
    sharedTo = to;
    sharedMaxBytes = maxBytes;
    return slice;
  }

  private void forgetSlice() {
    sharedSlice = List.of();
    sharedFrom = 0;
    sharedTo = 0;
  }
}
