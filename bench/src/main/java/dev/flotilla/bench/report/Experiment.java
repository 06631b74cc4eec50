package dev.flotilla.bench.report;

/**
 * The experiments of all benchmarks. An experiment applies one workload to several systems or
 * configurations, and becomes one table of the report, headed by its title. The constants' names
 * appear in stored results and must not change.
 *
 * <p>In the names, {@code STREAM} is the Java client's native gRPC stream, {@code FORMS} are HTTP
 * form posts, {@code MOVE} is a slot migration, {@code SIZE} compares data set sizes, {@code COST}
 * is CPU time per request, {@code COMPARED} is the comparison with other databases, {@code AGING}
 * compares a heavily used list with a new one, {@code WATCHED} means under monitoring, {@code
 * SPEED_UP} is the warm-up of a new cluster, and {@code BEYOND} means a data set larger than
 * memory.
 */
public enum Experiment {
  SIZE_WRITES("random writes"),
  SIZE_READS("random reads"),
  /** Compares the ways of bulk loading with single writes. */
  LOADING("writes"),
  /** Measures the overhead of many groups on the same nodes. */
  GROUP_WRITES("writes"),
  STREAM_WRITES("writes"),
  STREAM_READS("reads"),
  HTTP_WRITES("writes, HTTP"),
  HTTP_READS("reads, HTTP"),
  OPEN_LOOP("writes at a fixed rate"),
  GRPC_PUTS("writes, etcd's gRPC"),
  GRPC_RANGES("reads, etcd's gRPC"),
  /** Creates objects through kube-apiserver. */
  KUBERNETES("creates"),
  SHARED_WRITES("writes, Java, shared connection"),
  SHARED_READS("reads, Java, shared connection"),
  SEPARATE_WRITES("writes, Java, a connection each"),
  SEPARATE_READS("reads, Java, a connection each"),
  SINGLE_WRITE("one write at a time"),
  FAILOVER("the first write after a kill"),
  FIRST_SECONDS("writes, HTTP, first ten seconds after a start"),
  SET_COST("SET, form posts"),
  GET_COST("GET, form posts"),
  COMPARED_WRITES("writes"),
  COMPARED_READS("linearizable reads"),
  /** Measures how throughput grows when groups are added together with new nodes. */
  SCALING("writes, with a CPU limit per node"),
  TRANSFERS("writes at a fixed rate, with leadership transfers"),
  WATCHED_FORMS("form posts to a monitored cluster"),
  WATCHED_STREAM("writes over the native stream to a monitored cluster"),
  MOVES("requests while a group is added"),
  MOVES_BACK("keys that move back without load"),
  EMPTY_START("the start of an empty cluster"),
  COPIES("keys that a command copies"),
  ARCHIVING("writes while the log is archived"),
  TXN_WRITES("writes, alone and two in a transaction"),
  TXN_LATENCY("writes, alone and two in a transaction, one at a time"),
  TXN_READS("reads, alone and two in a snapshot"),
  TXN_CONTENTION("increments of pairs of ten accounts"),
  TXN_TRANSFERS("transfers between accounts"),
  REDIS_WRITES("writes"),
  REDIS_READS("reads"),
  REDIS_JOBS("BullMQ jobs"),
  REDIS_STREAMS("entries through XADD, XREADGROUP and XACK"),
  REDIS_WAKING("a write, and a push to a blocked worker, one at a time"),
  REDIS_AGING("pops, one at a time"),
  /** Measures the disk space that a list still occupies after many pushes and pops. */
  REDIS_DISK("elements that pass through a queue"),
  REDIS_SIZES("writes to one collection"),
  /** Measures the CPU cost of clients that wait in BLPOP or XREADGROUP. */
  REDIS_BLOCKED("an idle cluster"),
  REDIS_FAILOVER("writes during a failover"),
  SPEED_UP("form writes to a new cluster"),
  SMALL_WRITES("small writes at a low rate"),
  IDLE("seconds without a request"),
  MOVE_WRITES("form writes around the addition of a group"),
  IDLE_MOVES("keys that are moved or backed up without load"),
  BACKUP_WRITES("form writes during a backup"),
  EXPORTS("keys that are exported or backed up without load"),
  BEYOND_LOADING("keys that are loaded or restored"),
  /** Measures requests during a backup, a node replacement and the addition of a group. */
  BEYOND_MAINTENANCE("requests at a fixed rate");

  private final String title;

  Experiment(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }
}
