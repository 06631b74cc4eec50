package dev.flotilla.client.routing.cache;

import dev.flotilla.proto.kv.v1.ReadJournal;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The hashes of the keys that the cache has served for one group. Its leader sees none of these
 * reads, and would take the hottest keys for unused. It takes no memory until the leader asks.
 */
final class ServedKeys {
  private static final int PLACES = 1 << 12;

  /** A roll call that carries them waits for the leader's state machine, so most carry none. */
  private static final int SEND_COUNT = PLACES / 4;

  private static final long SEND_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** An open hash table, in which 0 is a free place. */
  private long @Nullable [] hashes;

  private int count;
  private long sentNanos;

  void setWanted(boolean isWanted, long nowNanos) {
    if (isWanted != (hashes != null)) {
      hashes = isWanted ? new long[PLACES] : null;
      count = 0;
      sentNanos = nowNanos;
    }
  }

  /** Beyond three quarters of the places, a use is lost. */
  void add(long hash) {
    long[] table = hashes;
    if (table == null || count >= 3 * SEND_COUNT) {
      return;
    }
    int place = (int) hash & (PLACES - 1);
    while (table[place] != 0 && table[place] != hash) {
      place = (place + 1) & (PLACES - 1);
    }
    count += table[place] == hash ? 0 : 1;
    table[place] = hash;
  }

  /** Moves them into the request, if they are many or old. */
  ReadJournal.Builder addTo(ReadJournal.Builder request, long nowNanos) {
    long[] table = hashes;
    if (table != null
        && (count >= SEND_COUNT || (count > 0 && nowNanos - sentNanos >= SEND_NANOS))) {
      Arrays.stream(table).filter(hash -> hash != 0).forEach(request::addServedHashes);
      Arrays.fill(table, 0);
      count = 0;
      sentNanos = nowNanos;
    }
    return request;
  }
}
