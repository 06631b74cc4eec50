package dev.flotilla.bench.report;

import java.util.List;
import java.util.Locale;

/**
 * The benchmarks that {@code bench/run release} runs in sequence to produce the published results.
 * Each has a heading for the report, its command-line arguments and a results directory.
 */
public enum ReleasePart {
  CLIENTS("HTTP, etcd clients and failover", "--only http,grpc,failover --rounds 5", "targets"),
  REDIS(
      "The Redis port",
      "redis --only set,hset,multi,pipeline,lpush,zadd,get,get-pipeline,get-uncached,get-stale,bullmq,stream,failover --no-baselines --rivals valkey --warmup 150 --cache-warmup 15 --rounds 5 --seconds 3",
      "redis"),
  TRANSACTIONS(
      "Transactions",
      "transactions --only writes,transfers --rivals etcd --warmup 320 --rounds 5 --seconds 3",
      "transactions"),

  /** Measures random reads and writes of ten times more data than a node has memory. */
  BEYOND(
      "Data beyond memory", "beyond --only compare --warmup 40 --rounds 3 --seconds 12", "beyond"),
  /**
   * Measures how write throughput grows with the number of groups. This needs many cores. With few,
   * the JIT compilers use up the nodes' CPU limits.
   */
  SCALE(
      "Groups on dedicated nodes",
      "growth --only scale --warmup 120 --rounds 3 --seconds 5",
      "growth/scale"),
  /** Measures startup, light load, many groups, slot migrations ("moves") and backups. */
  GROWTH(
      "Moves, backups, many groups and light load",
      "growth --only start,light,idle,groups,move,backup,archive,export --keys 300000 --warmup 75 --seconds 4",
      "growth/start-light-idle-groups-move-backup-archive-export");

  final String heading;
  private final String arguments;

  /**
   * The directory, under {@code bench/target/results}, to which the benchmark writes its results.
   */
  public final String directory;

  ReleasePart(String heading, String arguments, String directory) {
    this.heading = heading;
    this.arguments = arguments;
    this.directory = directory;
  }

  /**
   * Returns whether this benchmark runs without being named explicitly, which is the case if the
   * README quotes its results.
   */
  public boolean isDefault() {
    return this != SCALE && this != GROWTH;
  }

  /** Returns the arguments to pass to {@code bench/run}. */
  public List<String> arguments() {
    return List.of(arguments.split(" ", -1));
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
