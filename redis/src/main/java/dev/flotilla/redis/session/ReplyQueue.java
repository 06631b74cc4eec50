package dev.flotilla.redis.session;

import dev.flotilla.redis.resp.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** The started commands of one connection, in the order in which their replies leave. */
final class ReplyQueue {
  /** Enough to fill one batch while another is in flight. */
  private static final int MAX_STARTED = 512;

  /** The place of one command. */
  static final class Slot {
    private final boolean isBarrier;

    /** Null until it is known. */
    private @Nullable Reply reply;

    private Slot(boolean isBarrier) {
      this.isBarrier = isBarrier;
    }

    void fill(Reply known) {
      reply = known;
    }
  }

  private final Deque<Slot> slots = new ArrayDeque<>(1);

  int size() {
    return slots.size();
  }

  /** Whether another command may start. */
  boolean isOpen() {
    return slots.isEmpty() || (slots.size() < MAX_STARTED && !slots.getLast().isBarrier);
  }

  /**
   * @param isBarrier whether later commands wait until this one is answered
   */
  Slot add(boolean isBarrier) {
    Slot slot = new Slot(isBarrier);
    slots.add(slot);
    return slot;
  }

  void addAnswered(Reply reply) {
    add(false).fill(reply);
  }

  /** Takes the oldest command's reply; null if that has none yet. */
  @Nullable Reply poll() {
    return slots.isEmpty() || slots.getFirst().reply == null ? null : slots.remove().reply;
  }

  void clear() {
    slots.clear();
  }
}
