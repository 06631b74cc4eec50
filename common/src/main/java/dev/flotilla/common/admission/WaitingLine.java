package dev.flotilla.common.admission;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The requests that wait for one {@link Window}. Callers take turns, and each caller's requests
 * normally start in arrival order.
 *
 * <p>While a caller's clients are timing out, its oldest requests are the least likely to be
 * answered in time. Its newest then go first (adaptive LIFO), but some turns still go to the
 * oldest, so that its patient clients do not starve.
 */
final class WaitingLine {
  /** The most requests that are kept for clients that have given up. */
  static final int MAX_ABANDONED = 128;

  /**
   * How long such a request is kept. Its client may have sent newer writes since, which it must not
   * overwrite much later.
   */
  static final long ABANDONED_NANOS = 500_000_000L;

  private static final long NEWEST_FIRST_NANOS = 1_000_000_000L;
  private static final int TURNS_PER_OLDEST = 4;
  private static final int TURNS_PER_CLOSED = 8;

  /**
   * The requests of one {@link QueuedTicket#caller}. Those in {@code closed} are {@link
   * Presence#SENT_AND_CLOSED}, and get one in {@link #TURNS_PER_CLOSED} turns while others wait.
   */
  private final class CallerLine {
    final Deque<QueuedTicket> waiting = new ArrayDeque<>();
    final Deque<QueuedTicket> closed = new ArrayDeque<>(1);
    long newestFirstUntilNanos;
    int turns;

    CallerLine(long nowNanos) {
      newestFirstUntilNanos = nowNanos;
    }

    boolean isEmpty() {
      return waiting.isEmpty() && closed.isEmpty();
    }

    /** Moves a request aside if its client has left, and returns whether it has. */
    boolean setAsideIfLeft(QueuedTicket ticket, long nowNanos) {
      Presence presence = ticket.presence();
      if (presence == Presence.GAVE_UP) {
        ticket.abandonedNanos = nowNanos;
        abandoned.add(ticket);
        newestFirstUntilNanos = nowNanos + NEWEST_FIRST_NANOS;
      } else if (presence == Presence.SENT_AND_CLOSED) {
        closed.add(ticket);
      }
      return presence != Presence.WAITING;
    }

    @Nullable QueuedTicket next(long nowNanos) {
      turns++;
      boolean takesNewest = nowNanos - newestFirstUntilNanos < 0 && turns % TURNS_PER_OLDEST != 1;
      while (!waiting.isEmpty() && (closed.isEmpty() || turns % TURNS_PER_CLOSED != 0)) {
        QueuedTicket ticket = takesNewest ? waiting.removeLast() : waiting.removeFirst();
        if (!setAsideIfLeft(ticket, nowNanos)) {
          return ticket;
        }
      }
      return closed.pollFirst();
    }
  }

  /** The callers that have waiting requests, in the order of their turns. */
  private final SequencedMap<String, CallerLine> callers = new LinkedHashMap<>();

  /** The requests of clients that have given up, which get no turn. */
  private final Deque<QueuedTicket> abandoned = new ArrayDeque<>();

  /** Returns whether any request waits for its turn. */
  boolean hasTurns() {
    return !callers.isEmpty();
  }

  boolean isEmpty() {
    return callers.isEmpty() && abandoned.isEmpty();
  }

  @Nullable QueuedTicket nextAbandoned() {
    return abandoned.pollFirst();
  }

  void add(QueuedTicket ticket, long nowNanos) {
    callers.computeIfAbsent(ticket.caller, unused -> new CallerLine(nowNanos)).waiting.add(ticket);
  }

  /** Gives the next caller its turn, and returns its request, or null if its clients have left. */
  @Nullable QueuedTicket next(long nowNanos) {
    Map.Entry<String, CallerLine> first = callers.pollFirstEntry();
    QueuedTicket ticket = first.getValue().next(nowNanos);
    if (!first.getValue().isEmpty()) {
      callers.putLast(first.getKey(), first.getValue());
    }
    return ticket;
  }

  /**
   * Notices the clients that have left, and removes the requests that will not run.
   *
   * @param endsWait returns whether it has started or refused the request
   * @param refuse refuses a request for which there is no room
   */
  void sweep(long nowNanos, Predicate<QueuedTicket> endsWait, Consumer<QueuedTicket> refuse) {
    for (CallerLine line : callers.values()) {
      int before = line.waiting.size();
      removeOnce(
          line.waiting, ticket -> endsWait.test(ticket) || line.setAsideIfLeft(ticket, nowNanos));
      removeOnce(line.closed, endsWait);
      if (line.waiting.size() < before && hasDeadlines(line)) {
        line.newestFirstUntilNanos = nowNanos + NEWEST_FIRST_NANOS;
      }
    }
    while (abandoned.size() > MAX_ABANDONED
        || (!abandoned.isEmpty()
            && nowNanos - abandoned.getFirst().abandonedNanos >= ABANDONED_NANOS)) {
      refuse.accept(abandoned.removeFirst());
    }
    callers.values().removeIf(CallerLine::isEmpty);
  }

  private static boolean hasDeadlines(CallerLine line) {
    return !line.waiting.isEmpty()
        && line.waiting.getLast().deadlineNanos != QueuedTicket.NO_DEADLINE;
  }

  /** Like {@code removeIf}, which does not promise to test each element once and in order. */
  private static void removeOnce(Deque<QueuedTicket> tickets, Predicate<QueuedTicket> removes) {
    for (int left = tickets.size(); left > 0; left--) {
      QueuedTicket ticket = tickets.removeFirst();
      if (!removes.test(ticket)) {
        tickets.addLast(ticket);
      }
    }
  }

  List<QueuedTicket> all() {
    List<QueuedTicket> all = new ArrayList<>(abandoned);
    for (CallerLine line : callers.values()) {
      all.addAll(line.waiting);
      all.addAll(line.closed);
    }
    return all;
  }
}
