package dev.flotilla.balancer.access;

/** Privilege levels, in addition to key permissions. Each level includes the previous ones. */
public enum Level {
  /** Needs no authentication: health probes, the dashboard's files, login. */
  ANYONE,
  /** An authenticated user. Key permissions are checked per operation. */
  USER,
  /** Sees status, metrics and events. */
  OBSERVE,
  /** Transfers leaderships, compacts history, injects faults. */
  OPERATE,
  /** Manages users and roles. Has access to all keys, because it could grant that to itself. */
  ADMIN;

  public boolean includes(Level needed) {
    return compareTo(needed) >= 0;
  }
}
