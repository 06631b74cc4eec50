package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** The commands that a connection has taken, until their replies are known. */
final class UnansweredCommands {
  // Their number grows with each small reply, and shrinks with a large one.
  private static final int FIRST_WINDOW = 16;
  private static final int MAX_WINDOW = 512;
  static final int WINDOW_BYTES = 4 << 20;

  private final Queue<TakenCommand> entries = new ArrayDeque<>(1);

  /** The last of them, for which the gate has not been asked. */
  private final Queue<TakenCommand> unstarted = new ArrayDeque<>(1);

  private @Nullable TakenCommand latestStarted;
  private int window = FIRST_WINDOW;
  private long heapBytes;

  /** Adds one that was dropped unread. */
  void add(@Nullable PortCommand command, long bytes, long nowNanos) {
    add(command, List.of(), bytes, nowNanos);
  }

  void add(@Nullable PortCommand command, List<ByteString> words, long bytes, long nowNanos) {
    TakenCommand taken = new TakenCommand(command, words, bytes, nowNanos);
    entries.add(taken);
    unstarted.add(taken);
    heapBytes += bytes;
  }

  /** The command with these very words. They start in their order, and one may be asked twice. */
  @SuppressWarnings("ReferenceEquality")
  @Nullable TakenCommand starting(List<ByteString> words) {
    while (latestStarted == null || latestStarted.words != words) {
      latestStarted = unstarted.poll();
      if (latestStarted == null) {
        break;
      }
    }
    return latestStarted;
  }

  @SuppressWarnings("ReferenceEquality")
  @Nullable TakenCommand poll() {
    TakenCommand oldest = entries.poll();
    if (oldest == null || oldest == latestStarted) {
      latestStarted = null;
    } else if (oldest == unstarted.peek()) {
      unstarted.remove();
    }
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
    return entries.stream().allMatch(TakenCommand::onlyReads);
  }

  boolean oldestChangesSubscriptions() {
    PortCommand oldest = entries.isEmpty() ? null : entries.element().command;
    return oldest != null && oldest.spec.action().changesSubscriptions();
  }

  void clear() {
    entries.clear();
    unstarted.clear();
    latestStarted = null;
    heapBytes = 0;
  }
}
