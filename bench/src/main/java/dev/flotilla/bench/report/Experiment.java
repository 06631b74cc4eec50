package dev.flotilla.bench.report;

/** A load that several subjects get in turns. Stored results hold these names. */
public enum Experiment {
  SIZE_WRITES("random writes"),
  SIZE_READS("random reads"),
  LOADING("writes"),
  GROUP_WRITES("writes"),
  STREAM_WRITES("writes"),
  STREAM_READS("reads"),
  HTTP_WRITES("writes, HTTP"),
  HTTP_READS("reads, HTTP"),
  OPEN_LOOP("writes at a fixed rate"),
  GRPC_PUTS("put"),
  GRPC_RANGES("range"),
  KUBERNETES("creates"),
  SHARED_WRITES("writes, shared connection"),
  SHARED_READS("reads, shared connection"),
  SEPARATE_WRITES("writes, a connection for each client"),
  SEPARATE_READS("reads, a connection for each client"),
  SINGLE_WRITE("one write at a time"),
  FAILOVER("the first write after a kill"),
  FIRST_SECONDS("writes, HTTP, first ten seconds after a start");

  private final String title;

  Experiment(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }
}
