package dev.flotilla.client.routing.cache;

import dev.flotilla.proto.kv.v1.ReadJournal;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Collects the hashes of the keys that a balancer's cache has served for one group. The leader sees
 * none of these reads, and would otherwise consider the hottest keys unused when it evicts keys
 * under a storage quota. The hashes are piggybacked on the cache's polls of the leader's log of
 * changed keys ({@link ReadJournal}). No memory is allocated until the leader requests them.
 */
final class ServedKeys {
  private static final int CAPACITY = 1 << 12;

  /**
   * The number of hashes that triggers a report. Most polls carry none, because a poll with hashes
   * is slower: it must wait for the thread of the leader's state machine.
   */
  private static final int SEND_COUNT = CAPACITY / 4;

  private static final long SEND_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** An open-addressing hash set in which 0 marks a free entry, or null while disabled. */
  private long @Nullable [] hashes;

  private int count;
  private long sentNanos;

  void setEnabled(boolean enabled, long nowNanos) {
    if (enabled != (hashes != null)) {
      hashes = enabled ? new long[CAPACITY] : null;
      count = 0;
      sentNanos = nowNanos;
    }
  }

  /** Records an access, unless the table is three quarters full. */
  void add(long hash) {
    long[] table = hashes;
    if (table == null || count >= 3 * SEND_COUNT) {
      return;
    }
    int index = (int) hash & (CAPACITY - 1);
    while (table[index] != 0 && table[index] != hash) {
      index = (index + 1) & (CAPACITY - 1);
    }
    count += table[index] == hash ? 0 : 1;
    table[index] = hash;
  }

  /** Moves the hashes into the request if enough have accumulated or enough time has passed. */
  ReadJournal.Builder addTo(ReadJournal.Builder request, long nowNanos) {
    long[] table = hashes;
    if (table != null
        && (count >= SEND_COUNT || (count > 0 && nowNanos - sentNanos >= SEND_INTERVAL_NANOS))) {
      Arrays.stream(table).filter(hash -> hash != 0).forEach(request::addServedHashes);
      Arrays.fill(table, 0);
      count = 0;
      sentNanos = nowNanos;
    }
    return request;
  }
}
