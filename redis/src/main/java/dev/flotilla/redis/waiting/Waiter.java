package dev.flotilla.redis.waiting;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A blocked command's entry in the {@link WaitQueue} of each of its keys. A waiter keeps its queue
 * positions while it runs.
 */
public final class Waiter {
  public static final Comparator<Waiter> BY_ARRIVAL =
      Comparator.comparingLong(waiter -> waiter.arrivalTicket);

  public interface Command {
    /** Returns all keys that the command may use, such as the destination of BLMOVE. */
    List<ByteString> keys();

    /**
     * Runs the command again. The command must report its result with {@link #foundNothing} or
     * {@link #leave}, but not during this call.
     */
    void runAgain();

    /** Called when the wait has expired. The command is neither running nor queued. */
    void onTimeout();
  }

  /** A job, whose class this package cannot name. */
  public interface Run {}

  /** The job that repeats the command, or null while the waiter is idle. */
  public @Nullable Run currentRun;

  private final Waiters waiters;

  private final Command command;

  /** The waiters, including this one, that wait for the same keys. */
  final WaitingGroup group;

  /** The {@linkplain Waiters ticket} taken before the command's first read. */
  final long arrivalTicket;

  /** The wait queues that need the result of the current run; empty if none is in flight. */
  final Set<WaitQueue> wokenBy = new LinkedHashSet<>();

  /** The ticket at the current run's start, or {@code Long.MAX_VALUE} while it is scheduled. */
  long runTicket;

  @Nullable Cancellable timeout;
  private boolean expired;
  private boolean removed;

  Waiter(Waiters waiters, Command command, WaitingGroup group, long arrivalTicket) {
    this.group = group;
    this.arrivalTicket = arrivalTicket;
    this.waiters = waiters;
    this.command = command;
  }

  /** Adds this waiter to the queue's round, and schedules a run unless one is in flight. */
  void joinRound(WaitQueue queue) {
    if (isIdle()) {
      runTicket = Long.MAX_VALUE;
      waiters.scheduleRun(this);
    }
    wokenBy.add(queue);
  }

  void run() {
    if (!removed) {
      runTicket = waiters.newTicket();
      command.runAgain();
    }
  }

  public List<ByteString> keys() {
    return command.keys();
  }

  /** Records that the current run may use what was read as early as at this ticket. */
  public void usesReadsSince(long ticket) {
    runTicket = Math.min(runTicket, ticket);
  }

  boolean isIdle() {
    return wokenBy.isEmpty();
  }

  public boolean isExpired() {
    return expired;
  }

  /** Reports that the command has run, and would block again. */
  public void foundNothing() {
    if (expired) {
      remove();
    }
    leaveRounds(/* foundNothing= */ true);
    if (expired) {
      command.onTimeout();
    }
  }

  /** Removes the waiter from its wait queues, and lets them wake the next waiters. */
  public void leave() {
    remove();
    leaveRounds(/* foundNothing= */ false);
  }

  /** Ends the wait. A run in flight may still find data, so it is allowed to finish first. */
  public void expire() {
    if (removed) {
      return;
    }
    expired = true;
    if (wokenBy.isEmpty()) {
      remove();
      command.onTimeout();
    }
  }

  private void remove() {
    if (!removed) {
      removed = true;
      if (timeout != null) {
        timeout.cancel();
      }
      waiters.remove(this);
    }
  }

  private void leaveRounds(boolean foundNothing) {
    List<WaitQueue> ended = List.copyOf(wokenBy);
    long started = runTicket;
    wokenBy.clear();
    currentRun = null;
    ended.forEach(queue -> queue.runEnded(foundNothing, started));
  }
}
