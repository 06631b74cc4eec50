package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.ReadJournal;
import dev.flotilla.slot.Slots;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Tells a leader of the reads that it has not seen, so that it still finds its hot slots, and moves
 * still give way to clients.
 */
final class ServedSlots {
  /** One of them must not make a slot hot. */
  private static final int SAMPLES = 16;

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final int[] slots = new int[SAMPLES];
  private final SplittableRandom random;
  private int keys;
  private long toldNanos;

  ServedSlots(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /** Each key has the same chance to be among the samples. */
  void add(ByteString key) {
    if (keys < Integer.MAX_VALUE) {
      int place = keys < SAMPLES ? keys : random.nextInt(keys + 1);
      keys++;
      if (place < SAMPLES) {
        slots[place] = Slots.of(key);
      }
    }
  }

  /** Most roll calls stay without it, because they are many. */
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
