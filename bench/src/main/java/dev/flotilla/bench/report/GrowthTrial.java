package dev.flotilla.bench.report;

/**
 * The kinds of trial (measured run) in {@code bench/run growth}, which measures warm-up, light
 * load, scaling, and the cost of moves (slot migrations) and backups. The title labels the trial's
 * stored result. {@code GROUP_WRITES} measures the overhead of many groups on the same nodes,
 * whereas {@code SCALING} adds nodes with the groups. An export writes all keys to a file. A {@code
 * BACKUP_BESIDE_} trial is the backup that serves as the baseline for the speed of a move or an
 * export. {@code WARM} and {@code NEW} compare a warmed-up cluster with a newly started one. {@code
 * backup run} is the command that archives the log continuously.
 */
public enum GrowthTrial {
  WARM(Experiment.SPEED_UP, "warm"),
  NEW(Experiment.SPEED_UP, "new"),
  LIGHT(Experiment.SMALL_WRITES, ""),
  LIGHT_ETCD(Experiment.SMALL_WRITES, Subject.ETCD, ""),
  IDLE(Experiment.IDLE, ""),
  IDLE_ETCD(Experiment.IDLE, Subject.ETCD, ""),
  ONE_GROUP(Experiment.GROUP_WRITES, Subject.ONE_GROUP, ""),
  MANY_GROUPS(Experiment.GROUP_WRITES, Subject.MANY_GROUPS, ""),
  BEFORE_MOVE(Experiment.MOVE_WRITES, "before"),
  DURING_MOVE(Experiment.MOVE_WRITES, "during"),
  AFTER_MOVE(Experiment.MOVE_WRITES, "afterwards"),
  BACKUP_BESIDE_MOVE(Experiment.IDLE_MOVES, "backup create"),
  /** The moves that empty a group while the cluster has no client load. */
  IDLE_MOVE(Experiment.IDLE_MOVES, "groups remove"),
  WITHOUT_BACKUP(Experiment.BACKUP_WRITES, "without backup create"),
  DURING_BACKUP(Experiment.BACKUP_WRITES, "with backup create"),
  WITHOUT_ARCHIVE(Experiment.ARCHIVING, "without backup run"),
  DURING_ARCHIVE(Experiment.ARCHIVING, "with backup run"),
  BACKUP_BESIDE_EXPORT(Experiment.EXPORTS, "backup create"),
  EXPORT(Experiment.EXPORTS, "export");

  // The column headings of the additional metrics that are compared with performance targets. The
  // last two are a move's predicted and actual remaining time, ten seconds after its start.
  public static final String SECONDS_TO_FULL_SPEED = "s until 0.9 of the warm rate";
  public static final String FULL_SPEED_NOT_REACHED = "gave up before that";
  public static final String DEVICE_BYTES = "written by the device, bytes";
  public static final String CPU_PERCENT = "% of a core";
  public static final String ESTIMATED_SECONDS_LEFT = "announced after 10 s, s";
  public static final String ACTUAL_SECONDS_LEFT = "left after 10 s, s";

  /** The report's table in which the trial appears. */
  public final Experiment experiment;

  /** The system or setup that the trial measures. */
  public final Subject subject;

  public final String title;

  GrowthTrial(Experiment experiment, String title) {
    this(experiment, Subject.FLOTILLA, title);
  }

  GrowthTrial(Experiment experiment, Subject subject, String title) {
    this.experiment = experiment;
    this.subject = subject;
    this.title = title;
  }

  /**
   * Returns the label that distinguishes the {@link Experiment#SCALING} trial with the given number
   * of groups under load from the others.
   */
  public static String scalingVariant(int count) {
    return count == 1 ? "one group under load" : count + " groups under load";
  }
}
