package dev.flotilla.bench.report;

/**
 * The experiments of all benchmarks. An experiment applies one workload to several systems or
 * configurations, and becomes one table of the report, headed by its title. The constants' names
 * appear in stored results and must not change.
 *
 * <p>In the names, {@code STREAM} is the Java client's native gRPC stream, {@code SIZE} compares
 * data set sizes, {@code COST} is CPU time per request, {@code AGING} compares a heavily used list
 * with a new one, and {@code BEYOND} means a data set larger than memory.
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
  TXN_WRITES("writes, alone and two in a transaction"),
  TXN_LATENCY("writes, alone and two in a transaction, one at a time"),
  TXN_READS("reads, alone and two in a snapshot"),
  TXN_CONTENTION("increments of pairs of ten accounts"),
  TXN_TRANSFERS("transfers between accounts"),
  JOBS("jobs, each enqueued with an order and completed with a write"),
  JOB_STARTS("from the call of enqueue to the start of the handler, one at a time"),
  JOB_BACKLOG("jobs that are claimed and completed"),
  JOB_IDLING("an idle cluster"),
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
  SCALE_GROUPS("commands by balancers and groups"),
  SCALE_DISKS("SETs of 16 KiB"),
  BYSTANDER("a small application during maintenance"),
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
