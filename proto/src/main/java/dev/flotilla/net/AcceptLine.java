package dev.flotilla.net;

import dev.flotilla.admission.Presence;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;

/**
 * The connections of some addresses in an {@link AcceptQueue}, which normally leave in arrival
 * order. A connection whose client gives up meanwhile is closed unread, which is cheap.
 *
 * <p>While clients give up, the newest go first, because in arrival order every client would time
 * out just after its turn. A client that outwaits those that gave up is patient, and goes before
 * the newest, so that it does not starve.
 */
final class AcceptLine {
  /** A line of this length is served soon, so its clients are not checked. */
  static final int SHORT_LENGTH = 16;

  /** A longer sweep would leave the kernel's backlog to overflow, which delays a client by 1 s. */
  static final int REMOVALS_PER_SWEEP = 256;

  static final long NEWEST_FIRST_NANOS = 1_000_000_000L;

  /** The number of timeouts in their moving average. */
  private static final int AVERAGED_TIMEOUTS = 256;

  private record Entry(AcceptedConnection connection, long acceptedNanos) {}

  private final Deque<Entry> waiting = new ArrayDeque<>();

  /** The connections whose clients are patient, or have sent and closed. They go first. */
  private final Deque<AcceptedConnection> preferred = new ArrayDeque<>();

  private final Consumer<AcceptedConnection> onGaveUp;

  /** How long the clients wait before they give up, or 0 if none has lately. */
  private long timeoutNanos;

  private long lastTimeoutNanos;

  AcceptLine(Consumer<AcceptedConnection> onGaveUp) {
    this.onGaveUp = onGaveUp;
  }

  void add(AcceptedConnection connection, long nowNanos) {
    waiting.add(new Entry(connection, nowNanos));
  }

  int size() {
    return waiting.size() + preferred.size();
  }

  private boolean hasTimeouts() {
    return timeoutNanos > 0;
  }

  /** Sorts out the oldest connections. Returns false if it had to stop early. */
  boolean sweep(long nowNanos) {
    if (nowNanos - lastTimeoutNanos >= NEWEST_FIRST_NANOS) {
      timeoutNanos = 0;
    }
    for (int i = 0; i < REMOVALS_PER_SWEEP; i++) {
      if (!sortOutOldest(nowNanos)) {
        return true;
      }
    }
    return false;
  }

  private boolean sortOutOldest(long nowNanos) {
    if (waiting.size() <= SHORT_LENGTH) {
      return false;
    }
    Entry oldest = waiting.getFirst();
    long closedAfterNanos = oldest.connection.closedAfterNanos();
    boolean isOpen = closedAfterNanos == AcceptedConnection.OPEN;
    if (isOpen && !hasOutwaited(oldest, nowNanos)) {
      return false;
    }
    waiting.removeFirst();
    if (isOpen || Presence.afterClosing(closedAfterNanos) == Presence.SENT_AND_CLOSED) {
      preferred.add(oldest.connection);
    } else {
      timeoutNanos += (closedAfterNanos - timeoutNanos) / (hasTimeouts() ? AVERAGED_TIMEOUTS : 1);
      lastTimeoutNanos = nowNanos;
      oldest.connection.close();
      onGaveUp.accept(oldest.connection);
    }
    return true;
  }

  private boolean hasOutwaited(Entry entry, long nowNanos) {
    return hasTimeouts() && nowNanos - entry.acceptedNanos > timeoutNanos + timeoutNanos / 3;
  }

  /** Removes the connection whose turn it is. The line must not be empty. */
  AcceptedConnection next() {
    if (!preferred.isEmpty()) {
      return preferred.removeFirst();
    }
    boolean takesNewest = hasTimeouts() && waiting.size() > SHORT_LENGTH;
    return (takesNewest ? waiting.removeLast() : waiting.removeFirst()).connection;
  }

  void closeAll() {
    waiting.forEach(entry -> entry.connection.close());
    preferred.forEach(AcceptedConnection::close);
    waiting.clear();
    preferred.clear();
  }
}
