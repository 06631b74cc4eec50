package dev.flotilla.client.connection;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A hashed timing wheel (Varghese and Lauck, "Hashed and Hierarchical Timing Wheels", SOSP 1987).
 * Adding and removing an item is O(1). Each bucket holds the items whose deadline falls into its
 * tick, or a whole number of revolutions later, as an intrusive linked list. Not thread-safe.
 *
 * <p>An item never expires before its deadline, and at most one tick after the first {@link
 * #advance} that reaches it.
 */
final class DeadlineWheel<T extends DeadlineWheel.Item> {

  /** An item with a deadline; on at most one wheel. */
  abstract static class Item {
    private long tick;
    private @Nullable Item previous;
    private @Nullable Item next;
  }

  /** Sentinel of a bucket's list, so that removal has no special case. */
  private static final class Head extends Item {}

  private final Item[] buckets;
  private final long tickNanos;
  private final long originNanos;
  private long currentTick;
  private int size;

  /** Creates an empty wheel. {@code bucketCount} must be a power of two. */
  DeadlineWheel(int bucketCount, long tickNanos, long nowNanos) {
    if (Integer.bitCount(bucketCount) != 1 || tickNanos < 1) {
      throw new IllegalArgumentException(bucketCount + " buckets of " + tickNanos + " ns");
    }
    this.buckets = new Item[bucketCount];
    for (int i = 0; i < bucketCount; i++) {
      Item head = new Head();
      head.previous = head;
      head.next = head;
      buckets[i] = head;
    }
    this.tickNanos = tickNanos;
    this.originNanos = nowNanos;
  }

  int size() {
    return size;
  }

  void add(T item, long deadlineNanos) {
    Item entry = item;
    if (entry.next != null) {
      throw new IllegalStateException("already on a wheel");
    }
    // Rounded up: an item may expire late by a tick but never early. A deadline in the past expires
    // at the next tick.
    long tick = Math.ceilDiv(deadlineNanos - originNanos, tickNanos);
    entry.tick = Math.max(tick, currentTick + 1);
    Item head = buckets[(int) (entry.tick & (buckets.length - 1))];
    Item last = head.previous;
    entry.previous = last;
    entry.next = head;
    if (last != null) {
      last.next = entry;
    }
    head.previous = entry;
    size++;
  }

  /** Removes the item if it is on a wheel. */
  void remove(Item item) {
    Item previous = item.previous;
    Item next = item.next;
    if (previous == null || next == null) {
      return;
    }
    previous.next = next;
    next.previous = previous;
    item.previous = null;
    item.next = null;
    size--;
  }

  /** Returns the time until the next item may expire, or one revolution if the wheel is empty. */
  long nanosToNext(long nowNanos) {
    for (long tick = currentTick + 1; tick < currentTick + buckets.length; tick++) {
      Item head = buckets[(int) (tick & (buckets.length - 1))];
      if (head.next != head) {
        return Math.max(0, originNanos + tick * tickNanos - nowNanos);
      }
    }
    return buckets.length * tickNanos;
  }

  /** Removes every item whose deadline has passed and passes it to {@code expired}. */
  void advance(long nowNanos, Consumer<T> expired) {
    long nowTick = Math.floorDiv(nowNanos - originNanos, tickNanos);
    // After a long pause one revolution visits every bucket; more would visit buckets twice.
    long from = Math.max(currentTick + 1, nowTick - buckets.length + 1);
    currentTick = Math.max(currentTick, nowTick);
    for (long tick = from; tick <= nowTick; tick++) {
      expire(buckets[(int) (tick & (buckets.length - 1))], nowTick, expired);
    }
  }

  @SuppressWarnings("unchecked") // only items of type T are added; heads are skipped
  private void expire(Item head, long nowTick, Consumer<T> expired) {
    Item item = head.next;
    while (item != null && item != head) {
      Item following = item.next;
      if (item.tick <= nowTick) {
        remove(item);
        expired.accept((T) item);
      }
      item = following;
    }
  }
}
