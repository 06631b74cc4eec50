package dev.flotilla.redis.runtime;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The sizes of large transactions. Tests lower them, to get many steps from little data.
 *
 * @param memoryBytes what the one large job of a balancer may hold, with its arguments
 * @param maxOrdinaryRecords a job whose commit has more keys and pages is large, even if it would
 *     fit an ordinary transaction
 * @param stepRecords the keys or pages in one log entry
 * @param quotaRoom the bytes that each quota still accepts, by its prefix; any thread may ask
 */
public record LargeJobOptions(
    long memoryBytes,
    int maxOrdinaryRecords,
    int stepRecords,
    Supplier<Map<ByteString, Long>> quotaRoom) {
  public LargeJobOptions(long memoryBytes, int maxOrdinaryRecords, int stepRecords) {
    this(memoryBytes, maxOrdinaryRecords, stepRecords, Map::of);
  }

  public LargeJobOptions withQuotaRoom(Supplier<Map<ByteString, Long>> room) {
    return new LargeJobOptions(memoryBytes, maxOrdinaryRecords, stepRecords, room);
  }

  public static LargeJobOptions forHeap(long heapBytes) {
    return new LargeJobOptions(heapBytes / 2, Integer.MAX_VALUE, 400);
  }
}
