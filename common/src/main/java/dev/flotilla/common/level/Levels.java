package dev.flotilla.common.level;

/**
 * The feature levels of a cluster. A feature level is the cluster-wide version that enables new
 * commands and formats, and also serves as the version number of those formats. Nothing that
 * belongs to a level is written before the cluster has reached that level, so until then every node
 * can be rolled back to the previous release.
 */
public final class Levels {
  /** Stands for a level that the cluster has not reported yet. */
  public static final int UNKNOWN = 0;

  /** The level of a cluster that stores none, as release 0.1 did. Only old data has it. */
  public static final int FIRST = 2;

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
  public static final int MINIMUM = 8;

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
