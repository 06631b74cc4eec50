package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.slot.Slots;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Samples the slots of the reads that a balancer's cache has served, so that the leader still
 * detects hot slots, and slot migrations still yield to client traffic. The samples are piggybacked
 * on the cache's polls of the leader's invalidation log ({@link ReadJournal}).
 */
final class ServedSlots {
  /** The sample size, large enough that a single sample cannot make a slot appear hot. */
  private static final int SAMPLES = 16;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final int[] slots = new int[SAMPLES];
  private final SplittableRandom random;
  private int keys;
  private long toldNanos;

  ServedSlots(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /** Records a read by reservoir sampling. */
  void add(ByteString key) {
    if (keys < Integer.MAX_VALUE) {
      int place = keys < SAMPLES ? keys : random.nextInt(keys + 1);
      keys++;
      if (place < SAMPLES) {
        slots[place] = Slots.of(key);
      }
    }
  }

  /** Adds the samples to the request at most once per interval, because polls are very frequent. */
  ReadJournal.Builder tell(ReadJournal.Builder request, long nowNanos) {
    if (keys > 0 && Math.abs(nowNanos - toldNanos) >= PAUSE_NANOS) {
      request.setServedKeys(keys);
      for (int i = 0; i < Math.min(keys, SAMPLES); i++) {
        request.addServedSlots(slots[i]);
      }
      keys = 0;
      toldNanos = nowNanos;
    }
    return request;
  }
}
