package dev.flotilla.control.state;

/** The keys of the cluster state in the metadata group. They are part of the persistent format. */
public final class StateKeys {
  /** The common prefix, which lets a watcher read all records at a single revision. */
  public static final String PREFIX = "layout/";

  /** The assignment of slots to groups. */
  public static final String SLOTS = PREFIX + "slots";

  public static final String FEATURE_LEVEL = PREFIX + "level";

  public static final String SETTINGS = PREFIX + "settings";

  /** The lease that lets one node at a time restart. */
  public static final String RESTART_PERMIT = PREFIX + "restart";

  /** The start time and statistics of the last change that required slots to migrate. */
  public static final String RESHARDING = PREFIX + "resharding";

  /** The settings of automatic replica and leader placement. */
  public static final String PLACEMENT = PREFIX + "placement";

  /** The storage quotas. The key is never deleted. */
  public static final String QUOTAS = PREFIX + "quotas";

  /** A requested higher maximum value size, until every group has adopted it. */
  public static final String PENDING_VALUE_LIMIT = PREFIX + "raise";

  /** An empty record that exists while nodes without TLS require the cluster's secret. Level 9. */
  public static final String SECRET_REQUIRED = PREFIX + "secret-required";

  /** The id, in hexadecimal, that a restore assigned. Only a restored cluster has this key. */
  public static final String GENERATION = PREFIX + "generation";

  /**
   * The users and roles. The key is outside the common prefix because not every client that reads
   * the other records may read this one.
   */
  public static final String ACCESS = "access";

  /** The settings of the balancers' slow logs. */
  public static final String SLOW_LOG = "slowlog";

  // Each of these prefixes is followed by a group id or a node id. GROUPS has each group's current
  // members.
  public static final String GROUPS = PREFIX + "groups/";

  /** The desired state of each group. */
  public static final String GROUP_SPECS = PREFIX + "specs/";

  public static final String NODES = PREFIX + "nodes/";

  /** The slot migrations in progress, by source group. */
  public static final String SLOT_MOVES = PREFIX + "moves/";

  public static final String HEALTH = PREFIX + "health/";

  private StateKeys() {}
}
