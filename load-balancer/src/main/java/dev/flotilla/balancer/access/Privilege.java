package dev.flotilla.balancer.access;

/** The cumulative privilege levels for cluster operations, in addition to key permissions. */
public enum Privilege {
  /** Requires no authentication. Covers health probes, the dashboard's static files and login. */
  ANYONE,
  /** An authenticated user. Key permissions are checked per operation. */
  USER,
  /** Allows reading status, metrics and events. */
  OBSERVE,
  /** Allows transferring leaderships, compacting history and injecting faults. */
  OPERATE,
  /** Allows managing users and roles. Includes all keys, which an admin could grant anyway. */
  ADMIN;

  public boolean includes(Privilege needed) {
    return compareTo(needed) >= 0;
  }
}
