package dev.flotilla.raft.replica;

import dev.flotilla.raft.core.Effect.RoleChanged;
import dev.flotilla.raft.core.Role;
import java.util.EnumMap;

/**
 * Limits log lines about a replica's role changes. A replica that cannot win a pre-vote alternates
 * between follower and pre-candidate in the same term; each such change is logged once a minute.
 * Leader changes are always logged, but at most {@value #MAX_PER_MINUTE} times per minute in one
 * term. Confined to the node's event loop thread.
 */
final class LogThrottle {
  static final int MAX_PER_MINUTE = 20;
  private static final long MINUTE_NANOS = 60_000_000_000L;

  /** When each role was last logged since the last leader change. */
  private final EnumMap<Role, Long> logged = new EnumMap<>(Role.class);

  private long term;
  private int leader;
  private long minuteStartNanos;
  private int loggedThisMinute;
  private long suppressed;

  boolean shouldLog(RoleChanged change, long nowNanos) {
    if (change.term() != term || nowNanos - minuteStartNanos >= MINUTE_NANOS) {
      minuteStartNanos = nowNanos;
      loggedThisMinute = 0;
    }
    if (change.term() != term || change.leader() != leader) {
      term = change.term();
      leader = change.leader();
      logged.clear();
    }
    Long loggedNanos = logged.get(change.role());
    if (loggedThisMinute == MAX_PER_MINUTE
        || (loggedNanos != null && nowNanos - loggedNanos < MINUTE_NANOS)) {
      suppressed++;
      return false;
    }
    logged.put(change.role(), nowNanos);
    loggedThisMinute++;
    return true;
  }

  /** Returns the number of changes not logged since the last call. */
  long takeSuppressed() {
    long count = suppressed;
    suppressed = 0;
    return count;
  }
}
