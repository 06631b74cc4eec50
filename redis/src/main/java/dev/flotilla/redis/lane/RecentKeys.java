package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.Item;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The keys as this balancer's latest commits have left them, which spares the next batch on a busy
 * key its read. They are only guesses, and count only once a commit has checked them.
 */
final class RecentKeys {
  private static final int MAX_KEYS = 512;
  private static final int MAX_BYTES = 8 << 10;

  /** How long a key is remembered, and how long it is not after a wrong guess. */
  private static final long LIFETIME_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * @param item null = absent
   */
  record State(@Nullable Item item, long changeRevision) {}

  /**
   * @param state null = others write the key too
   */
  private record Entry(@Nullable State state, long nanos) {}

  private final Map<ByteString, Entry> entries = new LinkedHashMap<>();

  @Nullable State guess(ByteString key, long nowNanos) {
    Entry entry = current(key, nowNanos);
    return entry == null ? null : entry.state;
  }

  void remember(ByteString key, State state, long nowNanos) {
    Item item = state.item;
    // Only a group can tell whether a key has expired.
    if (item != null && (item.expiresAtMillis() != 0 || item.value().size() > MAX_BYTES)) {
      forget(key);
      return;
    }
    Entry entry = current(key, nowNanos);
    if (entry == null || entry.state != null) {
      put(key, new Entry(state, nowNanos));
    }
  }

  void forget(ByteString key) {
    entries.computeIfPresent(key, (unused, entry) -> entry.state == null ? entry : null);
  }

  /** A wrong guess costs more than the read that it was to save. */
  void distrust(ByteString key, long nowNanos) {
    put(key, new Entry(null, nowNanos));
  }

  private @Nullable Entry current(ByteString key, long nowNanos) {
    Entry entry = entries.get(key);
    return entry == null || nowNanos - entry.nanos >= LIFETIME_NANOS ? null : entry;
  }

  private void put(ByteString key, Entry entry) {
    entries.remove(key);
    entries.put(key, entry);
    if (entries.size() > MAX_KEYS) {
      entries.remove(entries.keySet().iterator().next());
    }
  }
}
