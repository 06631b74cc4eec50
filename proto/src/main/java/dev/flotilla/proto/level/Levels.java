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

  public static final int NEWEST = V0_2;

  private Levels() {}
}
