package dev.flotilla.bench.load;

import java.util.Locale;

/**
 * A workload: the proportion of each operation type, and the default key distribution. A to F are
 * the core workloads of YCSB (Cooper, Silberstein, Tam, Ramakrishnan and Sears, "Benchmarking cloud
 * serving systems with YCSB", SoCC 2010). The numbers are the percentages of reads, updates,
 * inserts and scans.
 */
public enum Mix {
  A(Distribution.ZIPFIAN, 50, 50, 0, 0),
  B(Distribution.ZIPFIAN, 95, 5, 0, 0),
  C(Distribution.ZIPFIAN, 100, 0, 0, 0),
  D(Distribution.LATEST, 95, 0, 5, 0),
  E(Distribution.UNIFORM, 0, 0, 5, 95),
  F(Distribution.ZIPFIAN, 50, 0, 0, 0),
  SET(Distribution.UNIFORM, 0, 100, 0, 0),
  GET(Distribution.UNIFORM, 100, 0, 0, 0);

  enum OperationType {
    READ,
    UPDATE,
    INSERT,
    SCAN,
    MODIFY
  }

  private final Distribution distribution;
  private final int reads;
  private final int updates;
  private final int inserts;
  private final int scans;

  /** Creates a mix from percentages. The remainder up to 100 is read-modify-write. */
  Mix(Distribution distribution, int reads, int updates, int inserts, int scans) {
    this.distribution = distribution;
    this.reads = reads;
    this.updates = updates;
    this.inserts = inserts;
    this.scans = scans;
  }

  /** Returns the workload's name on the command line. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  public Distribution distribution() {
    return distribution;
  }

  public boolean hasScans() {
    return scans > 0;
  }

  public boolean hasReadModifyWrites() {
    return reads + updates + inserts + scans < 100;
  }

  /** Returns whether the workload reads keys, which must then be preloaded. */
  public boolean needsKeys() {
    return updates + inserts < 100;
  }

  /** Returns the operation type for a uniform random number in [0, 100). */
  OperationType choose(int draw) {
    if (draw < reads) {
      return OperationType.READ;
    } else if (draw < reads + updates) {
      return OperationType.UPDATE;
    } else if (draw < reads + updates + inserts) {
      return OperationType.INSERT;
    }
    return draw < reads + updates + inserts + scans ? OperationType.SCAN : OperationType.MODIFY;
  }
}
