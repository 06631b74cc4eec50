package dev.flotilla.admission;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The requests that wait for one {@link Window}. Callers take turns, and each caller's requests
 * normally start in arrival order.
 *
 * <p>While a caller's clients are timing out, its oldest requests are the least likely to be
 * answered in time. Its newest then go first (adaptive LIFO), but some turns still go to the
 * oldest, so that its patient clients do not starve.
 */
final class WaitingLine {
  /** The most requests that are kept for one caller's clients that have given up. */
  static final int MAX_ABANDONED = 128;

  /**
   * How long such a request is kept. Its client may have sent newer writes since, which it must not
   * overwrite much later.
   */
  static final long ABANDONED_NANOS = 500_000_000L;

  private static final long NEWEST_FIRST_NANOS = 1_000_000_000L;
  private static final int TURNS_PER_OLDEST = 4;
  private static final int TURNS_PER_CLOSED = 8;

  /** The waiting requests of one caller, by their clients' {@link Presence}. */
  private static final class CallerLine {
    final Deque<QueuedTicket> waiting = new ArrayDeque<>();
    final Deque<QueuedTicket> closed = new ArrayDeque<>(1);
    final Deque<QueuedTicket> abandoned = new ArrayDeque<>(1);
    long newestFirstUntilNanos;
    int turns;

    CallerLine(long nowNanos) {
      newestFirstUntilNanos = nowNanos;
    }

    int size() {
      return waiting.size() + closed.size() + abandoned.size();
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

    QueuedTicket next(long nowNanos) {
      turns++;
      boolean takesNewest = nowNanos - newestFirstUntilNanos < 0 && turns % TURNS_PER_OLDEST != 1;
      while (!waiting.isEmpty() && (closed.isEmpty() || turns % TURNS_PER_CLOSED != 0)) {
        QueuedTicket ticket = takesNewest ? waiting.removeLast() : waiting.removeFirst();
        if (!setAsideIfLeft(ticket, nowNanos)) {
          return ticket;
        }
      }
      return closed.isEmpty() ? abandoned.removeFirst() : closed.removeFirst();
    }
  }

  /** The callers that have waiting requests, in the order of their turns. */
  private final SequencedMap<String, CallerLine> callers = new LinkedHashMap<>();

  boolean isEmpty() {
    return callers.isEmpty();
  }

  void add(QueuedTicket ticket, long nowNanos) {
    callers.computeIfAbsent(ticket.caller, unused -> new CallerLine(nowNanos)).waiting.add(ticket);
  }

  /** Removes the request whose turn it is. The line must not be empty. */
  QueuedTicket next(long nowNanos) {
    Map.Entry<String, CallerLine> first = callers.pollFirstEntry();
    QueuedTicket ticket = first.getValue().next(nowNanos);
    if (first.getValue().size() > 0) {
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
      while (line.abandoned.size() > MAX_ABANDONED
          || (!line.abandoned.isEmpty()
              && nowNanos - line.abandoned.getFirst().abandonedNanos >= ABANDONED_NANOS)) {
        refuse.accept(line.abandoned.removeFirst());
      }
      if (line.waiting.size() < before && hasDeadlines(line)) {
        line.newestFirstUntilNanos = nowNanos + NEWEST_FIRST_NANOS;
      }
    }
    callers.values().removeIf(line -> line.size() == 0);
  }

  private static boolean hasDeadlines(CallerLine line) {
    return !line.waiting.isEmpty() && line.waiting.getLast().hasDeadline;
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
    List<QueuedTicket> all = new ArrayList<>();
    for (CallerLine line : callers.values()) {
      all.addAll(line.waiting);
      all.addAll(line.closed);
      all.addAll(line.abandoned);
    }
    return all;
  }
}
