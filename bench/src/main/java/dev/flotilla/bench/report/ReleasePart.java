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
  JOBS("Jobs", "jobs --only throughput,start,idle --warmup 320 --rounds 5 --seconds 3", "jobs"),

  /** Measures random reads and writes of ten times more data than a node has memory. */
  BEYOND(
      "Data beyond memory", "beyond --only compare --warmup 40 --rounds 3 --seconds 12", "beyond"),

  /** Has one round, because each round must load and warm up a new cluster for minutes. */
  BYSTANDER(
      "Maintenance", "bystander --keys 500000 --warmup 120 --rounds 1 --seconds 20", "bystander"),
  SCALE("Scale", "scale --groups 3,12,48 --rounds 3", "scale");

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

  /** Returns the arguments to pass to {@code bench/run}. */
  public List<String> arguments() {
    return List.of(arguments.split(" ", -1));
  }

  /** Returns the anchor of the part's heading. */
  String anchor() {
    return heading.toLowerCase(Locale.ROOT).replace(",", "").replace(' ', '-');
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
