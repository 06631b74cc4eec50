package dev.flotilla.client.routing.cache;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.ReadJournal;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Samples the slots of the reads that a balancer's cache has served, which the group's leader would
 * otherwise not see. The leader uses its request counts to detect hot slots, and to slow down slot
 * migrations while clients are busy. The samples are piggybacked on roll calls.
 */
final class ServedSlots {
  /**
   * The number of reads sampled per report. The leader attributes all reported reads to the sampled
   * slots, so with too few samples a slot could appear hot by chance.
   */
  private static final int SAMPLES = 16;

  private static final long REPORT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final int[] slots = new int[SAMPLES];
  private final SplittableRandom random;
  private int keyCount;
  private long reportedNanos;

  ServedSlots(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /** Records a read by reservoir sampling. */
  void add(ByteString key) {
    if (keyCount < Integer.MAX_VALUE) {
      int index = keyCount < SAMPLES ? keyCount : random.nextInt(keyCount + 1);
      keyCount++;
      if (index < SAMPLES) {
        slots[index] = Slots.of(key);
      }
    }
  }

  /** Adds the samples to the request at most once per interval, because polls are very frequent. */
  ReadJournal.Builder addTo(ReadJournal.Builder request, long nowNanos) {
    if (keyCount > 0 && Math.abs(nowNanos - reportedNanos) >= REPORT_INTERVAL_NANOS) {
      request.setServedKeys(keyCount);
      for (int i = 0; i < Math.min(keyCount, SAMPLES); i++) {
        request.addServedSlots(slots[i]);
      }
      keyCount = 0;
      reportedNanos = nowNanos;
    }
    return request;
  }
}
