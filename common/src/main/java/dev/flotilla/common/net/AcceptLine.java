package dev.flotilla.common.net;

import dev.flotilla.common.admission.Presence;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * The connections of some addresses in an {@link AcceptQueue}, which normally leave in arrival
 * order. A connection whose client gives up meanwhile is dropped unread, which is cheap.
 *
 * <p>While clients give up, the newest go first, because in arrival order every client would time
 * out just after its turn. A client that outwaits those that gave up is patient. Such clients and
 * those that sent and closed get half of the line's time, so that they do not starve.
 */
final class AcceptLine {
  /** A line of this length is served soon, so its clients are not checked. */
  static final int SHORT_LENGTH = 16;

  /** A longer sweep would leave the kernel's backlog to overflow, which delays a client by 1 s. */
  static final int REMOVALS_PER_SWEEP = 256;

  static final long NEWEST_FIRST_NANOS = 1_000_000_000L;

  /**
   * The turns that a connection uses up by going first. More such connections would not get more
   * answers: they would make established ones time out and reconnect.
   */
  static final int TURNS_PER_NEWEST = 8;

  /** A connection that leaves the line, and the number of turns that it uses up. */
  record Turn(AcceptedConnection connection, int cost) {}

  /** The number of timeouts in their moving average. */
  private static final int AVERAGED_TIMEOUTS = 256;

  private static final class Entry {
    final AcceptedConnection connection;
    final long acceptedNanos;

    /** How long the client had waited when it was last seen connected. */
    long openForNanos;

    Entry(AcceptedConnection connection, long acceptedNanos) {
      this.connection = connection;
      this.acceptedNanos = acceptedNanos;
    }
  }

  private final Deque<Entry> waiting = new ArrayDeque<>();

  /** The connections whose clients have outwaited others. They may still give up later. */
  private final Deque<Entry> patient = new ArrayDeque<>();

  /** The connections whose clients have sent and closed. */
  private final Deque<Entry> closed = new ArrayDeque<>();

  private final Consumer<AcceptedConnection> onGaveUp;

  /** How long the clients wait before they give up, or 0 if none has lately. */
  private long timeoutNanos;

  private long lastTimeoutNanos;
  private int turns;

  /** The next turns that this line skips, so that its costly connections delay no other line. */
  int turnsOwed;

  AcceptLine(Consumer<AcceptedConnection> onGaveUp) {
    this.onGaveUp = onGaveUp;
  }

  void add(AcceptedConnection connection, long nowNanos) {
    waiting.add(new Entry(connection, nowNanos));
  }

  int size() {
    return waiting.size() + patient.size() + closed.size();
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
      if (!sortOutOldest(patient, nowNanos) && !sortOutOldest(waiting, nowNanos)) {
        return true;
      }
    }
    return false;
  }

  private boolean sortOutOldest(Deque<Entry> entries, long nowNanos) {
    Entry oldest = entries.peekFirst();
    if (oldest == null || size() <= SHORT_LENGTH) {
      return false;
    }
    long closedAfterNanos = oldest.connection.closedAfterNanos();
    long ageNanos = nowNanos - oldest.acceptedNanos;
    if (closedAfterNanos == AcceptedConnection.OPEN) {
      oldest.openForNanos = ageNanos;
      boolean hasOutwaited = hasTimeouts() && ageNanos > timeoutNanos + timeoutNanos / 3;
      return entries == waiting && hasOutwaited && patient.add(entries.removeFirst());
    }
    if (closedAfterNanos == AcceptedConnection.RESET) {
      // A reset counts as a timeout only if this client was seen waiting, or others time out.
      closedAfterNanos = Math.max(oldest.openForNanos, Math.min(ageNanos, timeoutNanos));
    }
    entries.removeFirst();
    if (Presence.afterClosing(closedAfterNanos) == Presence.SENT_AND_CLOSED) {
      closed.add(oldest);
    } else {
      timeoutNanos += (closedAfterNanos - timeoutNanos) / (hasTimeouts() ? AVERAGED_TIMEOUTS : 1);
      lastTimeoutNanos = nowNanos;
      onGaveUp.accept(oldest.connection);
    }
    return true;
  }

  /** Removes the connection whose turn it is. The line must not be empty. */
  Turn next() {
    boolean isClosedOlder =
        patient.isEmpty()
            || (!closed.isEmpty()
                && closed.getFirst().acceptedNanos - patient.getFirst().acceptedNanos < 0);
    Deque<Entry> older = isClosedOlder ? closed : patient;
    boolean takesNewest = hasTimeouts() && waiting.size() > SHORT_LENGTH;
    if (takesNewest && (older.isEmpty() || ++turns % (TURNS_PER_NEWEST + 1) == 0)) {
      return new Turn(waiting.removeLast().connection, TURNS_PER_NEWEST);
    }
    return new Turn((older.isEmpty() ? waiting : older).removeFirst().connection, 1);
  }

  void closeAll() {
    for (Deque<Entry> entries : List.of(waiting, patient, closed)) {
      entries.forEach(entry -> entry.connection.close());
      entries.clear();
    }
  }
}
