package dev.flotilla.redis.runtime;

/**
 * The sizes of large transactions. Tests lower them, to get many steps from little data.
 *
 * @param memoryBytes what the one large job of a balancer may hold, with its arguments
 * @param maxOrdinaryRecords a job whose commit has more keys and pages is large, even if it would
 *     fit an ordinary transaction
 * @param stepRecords the keys or pages in one log entry
 */
public record LargeJobOptions(long memoryBytes, int maxOrdinaryRecords, int stepRecords) {
  public static LargeJobOptions forHeap(long heapBytes) {
    return new LargeJobOptions(heapBytes / 2, Integer.MAX_VALUE, 500);
  }
}
