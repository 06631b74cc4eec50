package dev.flotilla.proto.level;

/**
 * The levels of a cluster. A level is also the version of the formats that it allows. No command or
 * file of a level is written before the cluster has reached it, so that every node can still go
 * back to the earlier release.
 */
public final class Levels {
  /** Release 0.1, which records no level. */
  public static final int V0_1 = 2;

  /** Release 0.2: groups and nodes come and go, and slots move. */
  public static final int V0_2 = 3;

  /** Release 0.3: the cluster repairs and balances itself, and has backups. */
  public static final int V0_3 = 4;

  /** Release 0.4: backups know their descent, and need no object to be replaced. */
  public static final int V0_4 = 5;

  /** Release 0.5. All of its features share this level. */
  public static final int V0_5 = 6;

  /** Release 0.6. All of its features share this level. */
  public static final int V0_6 = 7;

  /**
   * What this version knows. A feature compares with the level that brought it, never with this.
   */
  public static final int NEWEST = V0_6;

  private Levels() {}

  /**
   * The release that brought a level, as in {@code 0.2}.
   *
   * @param level 0 for a process of release 0.1, which reports none
   */
  public static String release(int level) {
    return "0." + (Math.max(V0_1, level) - 1);
  }
}
