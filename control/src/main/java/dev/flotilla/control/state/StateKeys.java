package dev.flotilla.control.state;

/** The keys of the cluster's state in {@code meta}. They are a format. */
public final class StateKeys {
  /** One prefix, so that a follower's copy of all records is of one revision. */
  public static final String PREFIX = "layout/";

  public static final String SLOTS = PREFIX + "slots";
  public static final String LEVEL = PREFIX + "level";
  public static final String SETTINGS = PREFIX + "settings";
  public static final String RESTART = PREFIX + "restart";
  public static final String RESHARDING = PREFIX + "resharding";
  public static final String PLACEMENT = PREFIX + "placement";

  /** Written from level 6 on, and never deleted. */
  public static final String QUOTAS = PREFIX + "quotas";

  /** The limit of values that the groups are being raised to. From level 6 on. */
  public static final String RAISE = PREFIX + "raise";

  /** Hexadecimal digits. Only a restored cluster has it. */
  public static final String GENERATION = PREFIX + "generation";

  /** Users and roles. Outside the prefix, because not every caller may read it. */
  public static final String ACCESS = "access";

  /** The settings of the balancers' slow logs, from level 6 on. */
  public static final String SLOW_LOG = "slowlog";

  // Each of these is followed by an id.
  public static final String GROUPS = PREFIX + "groups/";
  public static final String SPECS = PREFIX + "specs/";
  public static final String NODES = PREFIX + "nodes/";
  public static final String MOVES = PREFIX + "moves/";
  public static final String HEALTH = PREFIX + "health/";

  private StateKeys() {}
}
