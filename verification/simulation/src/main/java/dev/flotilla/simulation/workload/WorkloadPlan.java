package dev.flotilla.simulation.workload;

/**
 * The parameters of a simulation run's clients.
 *
 * @param clients the number of clients; at most 8, because more make histories too expensive to
 *     check
 * @param operations the maximum number of operations per client
 * @param keys the number of keys, each of which is checked independently
 * @param thinkMillis the mean pause between a client's operations
 * @param readPercent the percentage of operations that are reads
 * @param conditionalWritePercent the percentage of writes that are conditional
 * @param ownSequenceNumbersPercent the percentage of clients that assign their own sequence numbers
 *     and retry through other balancers
 * @param leaseReadPercent the percentage of reads that may use the leader's read lease
 * @param expiringPercent the percentage of operations on keys with a TTL, which are not checked for
 *     linearizability
 * @param sessionWindow the number of responses that a slot keeps per client to deduplicate retries
 */
public record WorkloadPlan(
    int clients,
    int operations,
    int keys,
    int thinkMillis,
    int readPercent,
    int conditionalWritePercent,
    int ownSequenceNumbersPercent,
    int leaseReadPercent,
    int expiringPercent,
    int sessionWindow) {

  public WorkloadPlan resized(int newClients, int newOperations) {
    return new WorkloadPlan(
        newClients,
        newOperations,
        keys,
        thinkMillis,
        readPercent,
        conditionalWritePercent,
        ownSequenceNumbersPercent,
        leaseReadPercent,
        expiringPercent,
        sessionWindow);
  }
}
