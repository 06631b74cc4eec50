package dev.flotilla.redis.session;

import dev.flotilla.redis.lane.Job;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.session.SessionPeer.Fate;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The started commands of one connection, in the order in which their replies leave. */
final class ReplyQueue {
  /** Enough to fill one batch while another is in flight. */
  private static final int MAX_STARTED = 512;

  /** The place of one command. */
  static final class Slot {
    private boolean isBarrier;
    private boolean isFromCache;
    private @Nullable Job job;
    private boolean inDoubt;

    /** Null until it is known. */
    private @Nullable Reply reply;

    private Fate fate = Fate.RAN;

    /** Null unless a lane has run it. */
    @Nullable JobResult result;

    /** Null unless its connection tracks keys. */
    SessionTracking.@Nullable Start start;

    private Slot(boolean isBarrier) {
      this.isBarrier = isBarrier;
    }

    /** The job that will give the reply. */
    Job awaits(Job started) {
      job = started;
      return started;
    }

    Reply reply() {
      return Objects.requireNonNull(reply);
    }

    Fate fate() {
      return fate;
    }

    boolean isFromCache() {
      return isFromCache;
    }
  }

  private final Deque<Slot> slots = new ArrayDeque<>(1);
  private int doubts;

  int size() {
    return slots.size();
  }

  /** Whether another command may start. */
  boolean isOpen() {
    return slots.isEmpty()
        || (slots.size() < MAX_STARTED && doubts == 0 && !slots.getLast().isBarrier);
  }

  /**
   * @param isBarrier whether later commands wait until this one is answered
   */
  Slot add(boolean isBarrier) {
    Slot slot = new Slot(isBarrier);
    slots.add(slot);
    return slot;
  }

  Slot last() {
    return slots.getLast();
  }

  /** Later commands wait until all that have started are answered. */
  void holdLater() {
    slots.getLast().isBarrier = true;
  }

  void fillFromCache(Slot slot, Reply reply) {
    slot.reply = reply;
    slot.isFromCache = true;
  }

  void fill(Slot slot, Reply reply, Fate fate) {
    slot.reply = reply;
    slot.fate = fate;
    slot.job = null;
    doubts -= slot.inDoubt ? 1 : 0;
    slot.inDoubt = false;
  }

  /** The lane no longer keeps later commands behind this one, so they must not run meanwhile. */
  void holdBehind(Slot slot) {
    slot.inDoubt = true;
    doubts++;
    withdrawBehind(slot);
  }

  void withdrawBehind(Slot refused) {
    for (Slot slot : slots.reversed()) {
      if (slot == refused) {
        return;
      }
      if (slot.job != null) {
        slot.job.withdraw();
      }
    }
  }

  /** Takes the oldest command; null if that has no reply yet. */
  @Nullable Slot poll() {
    return slots.isEmpty() || slots.getFirst().reply == null ? null : slots.remove();
  }
}
