package dev.flotilla.bench.report;

/**
 * The workloads of {@code bench/run redis}. Each is one row in the report table of its {@link
 * Experiment}. The title describes the workload, and identifies it in stored results. The "form
 * posts" are requests to the balancer's HTTP form API, for comparison.
 */
public enum RedisRow {
  SET(Experiment.REDIS_WRITES, "SET"),
  SET_EX(Experiment.REDIS_WRITES, "SET with EX"),
  HTTP_SET(Experiment.REDIS_WRITES, "form posts"),
  HSET(Experiment.REDIS_WRITES, "HSET"),
  MULTI(Experiment.REDIS_WRITES, "MULTI of two keys"),
  PIPELINE(Experiment.REDIS_WRITES, "SET in pipelines"),
  INCR(Experiment.REDIS_WRITES, "INCR"),
  LPUSH(Experiment.REDIS_WRITES, "LPUSH"),
  INCR_TWO(Experiment.REDIS_WRITES, "INCR through two balancers"),
  LPUSH_TWO(Experiment.REDIS_WRITES, "LPUSH through two balancers"),
  ZADD(Experiment.REDIS_WRITES, "ZADD"),
  GET(Experiment.REDIS_READS, "GET"),
  GET_PIPELINE(Experiment.REDIS_READS, "GET in pipelines"),
  GET_ALONE(Experiment.REDIS_READS, "one GET at a time"),
  GET_UNCACHED(Experiment.REDIS_READS, "GET of ten times the cached keys"),
  GET_STALE(Experiment.REDIS_READS, "stale GET"),
  GET_STALE_ALONE(Experiment.REDIS_READS, "one stale GET at a time"),
  HTTP_GET(Experiment.REDIS_READS, "form posts"),
  /** Jobs that pass through a queue of the BullMQ library. */
  JOBS(Experiment.REDIS_JOBS, "one queue"),
  JOBS_TWO(Experiment.REDIS_JOBS, "one queue through two balancers"),
  STREAM(Experiment.REDIS_STREAMS, "one group"),
  STREAM_PENDING(Experiment.REDIS_STREAMS, "with many pending entries"),
  /** A plain SET, whose commit latency is the baseline for {@link #WAKING}. */
  COMMIT(Experiment.REDIS_WAKING, "SET"),
  /** The wake-up latency of a worker that is blocked in BLPOP. */
  WAKING(Experiment.REDIS_WAKING, "from the push to the worker"),
  NEW_QUEUE(Experiment.REDIS_AGING, "a new queue"),
  /** Pops from a list through which many elements have passed. */
  OLD_QUEUE(Experiment.REDIS_AGING, "an old queue"),
  /** The disk space that the old queue still occupies. */
  DISK(Experiment.REDIS_DISK, "pushed and popped"),
  /** Writes to a collection, as the baseline for {@link #LARGE}. */
  SMALL(Experiment.REDIS_SIZES, "the smaller one"),
  LARGE(Experiment.REDIS_SIZES, "ten times the elements"),
  /** The CPU cost of clients that wait in BLPOP. */
  BLOCKED(Experiment.REDIS_BLOCKED, "1,000 blocked workers"),
  /** The CPU cost of clients that wait in XREADGROUP. */
  BLOCKED_CONSUMERS(Experiment.REDIS_BLOCKED, "1,000 blocked consumers"),
  KILL(Experiment.REDIS_FAILOVER, "the leader is killed"),
  STALL(Experiment.REDIS_FAILOVER, "the followers stall and the leader is killed");

  // The column headings of the additional metrics that are compared with performance targets.
  public static final String P50_AFTER_PUSH_REPLY = "p50 from the push's reply, ms";
  public static final String RETAINED_PERCENT = "% of the pushed bytes kept";
  public static final String CPU_WITH_WORKERS = "% of a core with them";
  public static final String CPU_WITHOUT_WORKERS = "% of a core without";
  public static final String ACKNOWLEDGED = "acknowledged";
  public static final String LOST = "lost";

  public final Experiment experiment;
  public final String title;

  RedisRow(Experiment experiment, String title) {
    this.experiment = experiment;
    this.title = title;
  }
}
