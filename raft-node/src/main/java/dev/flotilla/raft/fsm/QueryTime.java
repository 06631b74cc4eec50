package dev.flotilla.raft.fsm;

/**
 * The group's time for one query, in milliseconds since 1970. A state machine uses its {@link
 * StateMachine#clockMillis} instead of a time that is earlier.
 *
 * @param nowMillis the present time, from which a caller may count a time to live
 * @param expiryMillis the time by which the query judges expiry. No command that the query's state
 *     lacks has an earlier timestamp, so none can still renew a key that the query finds expired
 * @param aheadMillis how far the group's time is ahead of the nodes' wall clocks
 */
public record QueryTime(long nowMillis, long expiryMillis, long aheadMillis) {
  /** Returns the time of a group that has no uncommitted command and is not ahead. */
  public static QueryTime at(long millis) {
    return new QueryTime(millis, millis, 0);
  }

  /** Returns this time, raised to the timestamp of the last applied entry. */
  public QueryTime notBefore(long appliedMillis) {
    return new QueryTime(
        Math.max(nowMillis, appliedMillis), Math.max(expiryMillis, appliedMillis), aheadMillis);
  }

  /** Returns this time, with expiry judged no later than at the given timestamp. */
  public QueryTime expiringBy(long stampMillis) {
    return new QueryTime(nowMillis, Math.min(expiryMillis, stampMillis), aheadMillis);
  }
}
