package dev.flotilla.balancer.access;

/**
 * The privilege levels for cluster operations, which apply in addition to key permissions. Each
 * level includes the previous ones.
 */
public enum Privilege {
  /** Requires no authentication. Covers health probes, the dashboard's static files and login. */
  ANYONE,
  /** An authenticated user. Key permissions are checked per operation. */
  USER,
  /** Allows reading status, metrics and events. */
  OBSERVE,
  /** Allows transferring leaderships, compacting history and injecting faults. */
  OPERATE,
  /**
   * Allows managing users and roles. Includes access to all keys, because an administrator could
   * grant that access anyway.
   */
  ADMIN;

  public boolean includes(Privilege needed) {
    return compareTo(needed) >= 0;
  }
}
