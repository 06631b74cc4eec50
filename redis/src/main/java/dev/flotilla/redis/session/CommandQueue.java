package dev.flotilla.redis.session;

import dev.flotilla.redis.batch.CommitSizing;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import org.jspecify.annotations.Nullable;

/**
 * The commands of one connection in arrival order, each kept until its reply is sent. Started
 * commands are at the front. They may complete in any order, but are removed only from the head, so
 * replies stay in order. A <i>barrier</i> is a command that keeps later commands from starting
 * until it has been removed.
 */
final class CommandQueue {
  /** Enough started commands to fill one batch while another is in flight. */
  private static final int MAX_STARTED = 2 * CommitSizing.BULK_COMMANDS;

  final PipelineState pipeline = new PipelineState();

  private final SessionConnection connection;
  private final Runnable onProgress;
  private @Nullable PendingCommand head;
  private @Nullable PendingCommand tail;
  private @Nullable PendingCommand firstUnstarted;
  private long added;
  private int size;
  private int started;
  private int barriers;
  private boolean headIsBlocked;

  /** Creates an empty queue. {@code onProgress} runs whenever a reply may have become ready. */
  CommandQueue(SessionConnection connection, Runnable onProgress) {
    this.connection = connection;
    this.onProgress = onProgress;
  }

  int size() {
    return size;
  }

  int started() {
    return started;
  }

  long lastNumber() {
    return added;
  }

  @Nullable PendingCommand head() {
    return head;
  }

  void add(PendingCommand command) {
    command.number = ++added;
    if (tail == null) {
      head = command;
    } else {
      tail.next = command;
    }
    tail = command;
    firstUnstarted = firstUnstarted == null ? command : firstUnstarted;
    size++;
  }

  /** Returns the first command that has not started, or null if there is none or it must wait. */
  @Nullable PendingCommand nextToStart() {
    PendingCommand next = firstUnstarted;
    boolean waits =
        next == null
            || next.isPaused
            || started == MAX_STARTED
            || (barriers > 0 && !mayStartAsBarrier(next));
    return waits ? null : next;
  }

  /**
   * Returns whether a barrier may start, which normally requires that no other command has started.
   * Consecutive subscription changes, such as SUBSCRIBE, are the exception. Each waits for the
   * delivery of all earlier published messages, and starting them together lets them share one
   * wait.
   */
  boolean mayStartAsBarrier(PendingCommand next) {
    return started == 0
        || (next.changesSubscriptions()
            && head != null
            && head.isBarrier
            && head.changesSubscriptions());
  }

  void start(PendingCommand next) {
    firstUnstarted = next.next;
    started++;
  }

  void makeBarrier(PendingCommand command) {
    command.isBarrier = true;
    barriers++;
  }

  /** Counts the connection as blocked until its next reply. */
  void block() {
    if (!headIsBlocked && head != null) {
      headIsBlocked = true;
      connection.beginWaiting();
    }
  }

  boolean isBlocked() {
    return headIsBlocked;
  }

  private void unblock() {
    if (headIsBlocked) {
      headIsBlocked = false;
      connection.endWaiting();
    }
  }

  void complete(PendingCommand command, Reply reply) {
    complete(command, reply, CommandOutcome.ANSWERED);
  }

  void complete(PendingCommand command, Reply reply, CommandOutcome outcome) {
    command.reply = reply;
    command.outcome = outcome;
    // The client may resend its whole pipeline, so the remaining commands must fail too.
    if (outcome.isTransientFailure()) {
      pipeline.refuse();
    }
    onProgress.run();
  }

  /**
   * Removes and returns the oldest command, or returns null if it has no reply yet or the keys that
   * it read have yet to be registered for CLIENT TRACKING invalidations.
   */
  @Nullable PendingCommand poll() {
    PendingCommand oldest = head;
    if (oldest == null || oldest.reply == null || oldest.trackedReads != null) {
      return null;
    }
    head = oldest.next;
    oldest.next = null;
    tail = head == null ? null : tail;
    size--;
    started--;
    barriers -= oldest.isBarrier ? 1 : 0;
    unblock();
    return oldest;
  }

  /** Discards all commands, after the connection has closed. */
  void clear() {
    head = null;
    tail = null;
    firstUnstarted = null;
    size = 0;
    unblock();
  }
}
