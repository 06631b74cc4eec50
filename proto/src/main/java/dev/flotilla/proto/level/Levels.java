package dev.flotilla.proto.level;

/**
 * The feature levels of a cluster. A feature level is the cluster-wide version that enables new
 * commands and formats, and also serves as the version number of those formats. Nothing that
 * belongs to a level is written before the cluster has reached that level, so until then every node
 * can be rolled back to the previous release.
 */
public final class Levels {
  /** The level of a cluster that stores none, as release 0.1 did. Only old data has it. */
  public static final int FIRST = 2;

  /** Release 0.1, which records no level. */
  public static final int V0_1 = 2;

  /** Release 0.2: groups and nodes can be added and removed, and slots can migrate. */
  public static final int V0_2 = 3;

  /** Release 0.3: the cluster repairs and balances itself, and has backups. */
  public static final int V0_3 = 4;

  /**
   * Release 0.4: transactions may span groups. Also, the backups of a restored cluster record which
   * earlier backups it descends from, and backups never overwrite a stored object.
   */
  public static final int V0_4 = 5;

  /** Release 0.5. All of its features share this level. */
  public static final int V0_5 = 6;

  /** Release 0.6. All of its features share this level. */
  public static final int V0_6 = 7;

  /** Release 0.7. All of its features share this level. */
  public static final int V0_7 = 8;

  /** Release 0.8. All of its features share this level. */
  public static final int V0_8 = 9;

  /**
   * The highest level that this version supports. A feature check must use the level that
   * introduced the feature, never this constant.
   */
  public static final int NEWEST = V0_8;

  /**
   * The lowest level at which a cluster serves, which is that of the previous release. Older data
   * is raised to it when it is opened.
   */
  public static final int MINIMUM = V0_7;

  private Levels() {}

  /** Explains why a cluster at a level below {@link #MINIMUM} is not served. */
  public static String belowMinimum(int level) {
    return "the cluster is at level %d, and this release needs level %d; upgrade its nodes first"
        .formatted(level, MINIMUM);
  }

  /** Returns the release that introduced a level, such as {@code 0.2}. */
  public static String release(int level) {
    return "0." + (Math.max(FIRST, level) - 1);
  }
}
