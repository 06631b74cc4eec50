package dev.flotilla.kv.txn;

import dev.flotilla.proto.kv.v1.Turn;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The queue in which balancers take turns to commit writes that would abort each other. The first
 * ticket has the turn. The queue is not replicated, and no log entry's result depends on it, so a
 * ticket that is lost costs at most a conflict. Thread-safe.
 */
public final class CommitTurnQueue {
  /** A ticket ends this long after its last query, because its balancer may have died. */
  private static final long LIFETIME_MILLIS = 1_000;

  private static final int MAX_TICKETS = 256;

  /** The time of each ticket's last query, in the order of their first ones. */
  private final Map<Long, Long> tickets = new LinkedHashMap<>();

  /** Returns the count of the tickets ahead. A ticket that finds no room does not wait. */
  public synchronized int execute(Turn turn, long nowMillis) {
    tickets.values().removeIf(askedMillis -> nowMillis - askedMillis >= LIFETIME_MILLIS);
    if (turn.getEnds()) {
      tickets.remove(turn.getTicket());
    } else if (tickets.size() < MAX_TICKETS || tickets.containsKey(turn.getTicket())) {
      tickets.put(turn.getTicket(), nowMillis);
    }
    return Math.max(0, List.copyOf(tickets.keySet()).indexOf(turn.getTicket()));
  }
}
