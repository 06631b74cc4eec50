package dev.flotilla.bench.report;

/**
 * One turn of one subject.
 *
 * @param round from 1
 * @param perSecond operations that succeeded
 * @param p50Millis 0 if the load generator does not tell, like the 99th percentile
 * @param cpuMicros processor time of the subject's servers, for each operation
 * @param writtenBytes what they wrote to the disk, for each operation
 * @param idleCores what the servers of the waiting subjects used meanwhile
 */
public record Sample(
    Experiment experiment,
    Subject subject,
    int round,
    double seconds,
    double perSecond,
    double p50Millis,
    double p99Millis,
    long failures,
    double cpuMicros,
    double writtenBytes,
    double idleCores) {
  private static final double MAX_IDLE_CORES = 0.5;

  /**
   * Whether the waiting servers took so much, as for a compaction, that the turn says nothing. A
   * turn with failures always counts, and so does a failover, whose servers are all "waiting".
   */
  public boolean wasDisturbed() {
    return idleCores > MAX_IDLE_CORES && failures == 0 && experiment != Experiment.FAILOVER;
  }
}
