package dev.flotilla.balancer.admission;

import dev.flotilla.balancer.load.LimitUse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.Stream;

/**
 * Limits the number of requests in flight, in total and per caller (a user or an anonymous address,
 * whose counts a {@link Usage} holds). Each request is counted in one of four pools (bulkheads), so
 * that data operations, status queries and long-lived calls cannot starve each other. Thread-safe.
 */
final class RequestBudget {
  static final int POOLS = 4;
  private static final int OPERATIONS = 0;
  private static final int QUERIES = 1;
  private static final int WAITING = 2;
  private static final int UNLIMITED = 3;

  private static final int MAX_CALLER_QUERIES = 64;
  private static final int PROBE_RESERVE = 16;

  /** The maximum number of long-lived calls, such as watches. Each uses a few kilobytes. */
  private static final int MAX_WAITING = 40_000;

  /** A request kind's pool, and the total and per-caller occupancy up to which it is admitted. */
  private record Limit(int pool, int max, int callerMax) {
    /** Returns a limit of which one caller may use only a fixed fraction. */
    static Limit shared(int pool, int max) {
      return new Limit(pool, max, Math.max(1, max / AdmissionLimits.CALLER_SHARE));
    }
  }

  private final List<Limit> limits;
  private final AtomicIntegerArray used = new AtomicIntegerArray(POOLS);

  RequestBudget(int maxOperations) {
    limits = Stream.of(RequestKind.values()).map(kind -> limit(kind, maxOperations)).toList();
  }

  /** Status queries have no total limit, so that no caller can block another's health probes. */
  private static Limit limit(RequestKind kind, int maxOperations) {
    return switch (kind) {
      case OPERATION -> Limit.shared(OPERATIONS, maxOperations);
      case CHARGED, REDIS_COMMANDS -> new Limit(UNLIMITED, Integer.MAX_VALUE, Integer.MAX_VALUE);
      case BATCHED -> Limit.shared(OPERATIONS, maxOperations / 2);
      case QUERY -> new Limit(QUERIES, Integer.MAX_VALUE, MAX_CALLER_QUERIES);
      case PROBE -> new Limit(QUERIES, Integer.MAX_VALUE, MAX_CALLER_QUERIES + PROBE_RESERVE);
      case WAITING -> Limit.shared(WAITING, MAX_WAITING);
    };
  }

  /** Counts a request as in flight, or returns false if a limit would be exceeded. */
  boolean tryReserve(Usage caller, RequestKind kind) {
    Limit limit = limits.get(kind.ordinal());
    if (caller.requests.incrementAndGet(limit.pool) > limit.callerMax) {
      caller.requests.decrementAndGet(limit.pool);
      return false;
    }
    if (used.incrementAndGet(limit.pool) > limit.max) {
      release(caller, kind);
      return false;
    }
    return true;
  }

  void release(Usage caller, RequestKind kind) {
    int pool = limits.get(kind.ordinal()).pool;
    used.decrementAndGet(pool);
    caller.requests.decrementAndGet(pool);
  }

  LimitUse use(RequestKind kind, List<Usage> callers) {
    Limit limit = limits.get(kind.ordinal());
    Map<String, Integer> byCaller = new HashMap<>();
    for (Usage caller : callers) {
      int count = caller.requests.get(limit.pool);
      if (count > 0) {
        byCaller.put(caller.name, count);
      }
    }
    return LimitUse.of(used.get(limit.pool), limit.max, byCaller, limit.callerMax);
  }

  int operations() {
    return used.get(OPERATIONS) + used.get(UNLIMITED);
  }

  int waiting() {
    return used.get(WAITING);
  }
}
