package dev.flotilla.kv.engine;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * One replica's use of its write-back cache, and the size that it should therefore have. Idle
 * replicas lend their memory to those whose records do not fit into their own. A resize empties a
 * cache, so sizes change only under a load that has been uneven for seconds, and only by much.
 *
 * <p>Any thread may record uses and misses. The {@link CachePool}'s lock guards the rest.
 */
final class CacheDemand {
  /** With fewer lookups in a second, even misses alone would take little of a thread's time. */
  private static final int BUSY_LOOKUPS = 1_000;

  /** A replica with this part of the busiest one's lookups shares its load, and is busy too. */
  private static final int BUSY_ONE_IN = 8;

  private static final int SECONDS_TO_LEND = 3;
  private static final int SECONDS_TO_RECLAIM = 2;

  /** A replica keeps memory that it has reclaimed, so that bursts do not keep emptying caches. */
  private static final int SECONDS_TO_LEND_AGAIN = 30;

  private static final int LENDER_KEEPS_ONE_IN = 8;
  private static final int MIN_BYTES = 256 << 10;

  /** A larger index would take too long to clear. */
  private static final int MAX_BORROWER_BYTES = 256 << 20;

  final int ownBytes;
  private final LongAdder lookups = new LongAdder();

  /** The size of the records that have missed the cache since the replica was last idle. */
  private final LongAdder missedBytes = new LongAdder();

  private long lastLookups;
  private int targetBytes;
  private boolean borrows;
  private int busySeconds;
  private int idleSeconds;
  private int secondsUntilLending;

  CacheDemand(int ownBytes) {
    this.ownBytes = ownBytes;
    this.targetBytes = ownBytes;
  }

  int targetBytes() {
    return targetBytes;
  }

  void recordUse(long count) {
    lookups.add(count);
  }

  void recordMiss(long bytes) {
    missedBytes.add(bytes);
  }

  /** Decides the target sizes of replicas that share their memory. Call this once a second. */
  static void endSecond(List<CacheDemand> all) {
    all.forEach(each -> each.lastLookups = each.lookups.sumThenReset());
    long most = all.stream().mapToLong(each -> each.lastLookups).max().orElse(0);
    boolean hasLoad = most >= BUSY_LOOKUPS;
    long busyLookups = hasLoad ? Math.min(BUSY_LOOKUPS, most / BUSY_ONE_IN) : BUSY_LOOKUPS;
    all.forEach(each -> each.recordSecond(each.lastLookups >= busyLookups));
    if (hasLoad) {
      chooseTargets(all);
    }
  }

  private static void chooseTargets(List<CacheDemand> all) {
    if (all.stream().anyMatch(each -> each.borrows && !each.isIdle())) {
      all.stream().filter(CacheDemand::isIdle).forEach(each -> each.borrows = false);
    }
    List<CacheDemand> borrowers = all.stream().filter(each -> each.borrows).toList();
    long spare = all.stream().filter(CacheDemand::mayLend).mapToLong(CacheDemand::spareBytes).sum();
    long loan = spare / Math.max(1, borrowers.size());
    boolean lends = borrowers.stream().anyMatch(each -> each.sizeWith(loan) > each.ownBytes);
    for (CacheDemand each : all) {
      int before = each.targetBytes;
      if (each.borrows) {
        // A borrower that holds nearly its new size keeps its content instead.
        int bytes = each.sizeWith(loan);
        each.targetBytes = before <= bytes && !isMuchMore(bytes, before) ? before : bytes;
      } else {
        each.targetBytes = each.ownBytes - (lends && each.mayLend() ? each.spareBytes() : 0);
      }
      if (before < each.ownBytes && !each.isIdle()) {
        each.secondsUntilLending = SECONDS_TO_LEND_AGAIN;
      }
    }
  }

  private static boolean isMuchMore(long bytes, int than) {
    return bytes >= than + than / 2L;
  }

  private void recordSecond(boolean wasBusy) {
    busySeconds = wasBusy ? busySeconds + 1 : 0;
    boolean isBusy = busySeconds >= (isIdle() ? SECONDS_TO_RECLAIM : 1);
    idleSeconds = isBusy ? 0 : Math.min(idleSeconds + 1, SECONDS_TO_LEND);
    secondsUntilLending = Math.max(0, secondsUntilLending - 1);
    if (isIdle()) {
      missedBytes.reset();
      // An idle replica keeps a loan that nobody else needs, but its next load must earn a new one.
      borrows &= targetBytes > ownBytes;
    }
    borrows |= missedBytes.sum() >= ownBytes / 2;
  }

  private boolean isIdle() {
    return idleSeconds == SECONDS_TO_LEND;
  }

  /** One busy second does not end a loan, but it may be the start of a load, and prevents one. */
  private boolean mayLend() {
    return isIdle()
        && (busySeconds == 0 || targetBytes < ownBytes)
        && !borrows
        && secondsUntilLending == 0;
  }

  private int spareBytes() {
    return Math.max(0, ownBytes - Math.max(MIN_BYTES, ownBytes / LENDER_KEEPS_ONE_IN));
  }

  private int sizeWith(long loan) {
    long bytes = Math.min(ownBytes + loan, MAX_BORROWER_BYTES);
    return isMuchMore(bytes, ownBytes) ? (int) bytes : ownBytes;
  }
}
