package dev.flotilla.balancer.redis;

import dev.flotilla.redis.command.CommandFlag;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** The commands that a connection has taken, until their replies are known. */
final class UnansweredCommands {
  // Their number grows with each small reply, and shrinks with a large one.
  private static final int FIRST_WINDOW = 16;
  private static final int MAX_WINDOW = 512;
  static final int WINDOW_BYTES = 4 << 20;

  /**
   * @param command null if it is unknown, or was dropped unread
   */
  record Entry(@Nullable PortCommand command, long heapBytes, long sinceNanos) {
    boolean onlyReads() {
      return command != null && command.spec.has(CommandFlag.READONLY);
    }
  }

  private final Queue<Entry> entries = new ArrayDeque<>(1);
  private int window = FIRST_WINDOW;
  private long heapBytes;

  void add(@Nullable PortCommand command, long bytes, long nowNanos) {
    entries.add(new Entry(command, bytes, nowNanos));
    heapBytes += bytes;
  }

  @Nullable Entry poll() {
    Entry oldest = entries.poll();
    heapBytes -= oldest == null ? 0 : oldest.heapBytes;
    return oldest;
  }

  void noteReply(long bytes) {
    window = Math.clamp(WINDOW_BYTES / Math.max(1, bytes), 1, Math.min(MAX_WINDOW, window + 1));
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  boolean isFull() {
    return entries.size() >= window;
  }

  long heapBytes() {
    return heapBytes;
  }

  boolean allOnlyRead() {
    return entries.stream().allMatch(Entry::onlyReads);
  }

  boolean oldestChangesSubscriptions() {
    PortCommand oldest = entries.isEmpty() ? null : entries.element().command;
    return oldest != null && oldest.spec.action().changesSubscriptions();
  }

  void clear() {
    entries.clear();
    heapBytes = 0;
  }
}
