package dev.flotilla.client.queue;

import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;

/**
 * Receives a worker's measurements.
 *
 * @param onAttempt gets the result of an attempt, and its duration in nanoseconds
 * @param onOldestReady gets the age of the oldest ready job in milliseconds, or 0 without one
 */
public record QueueEvents(ObjLongConsumer<Result> onAttempt, LongConsumer onOldestReady) {
  public static final QueueEvents NONE = new QueueEvents((result, nanos) -> {}, millis -> {});

  /** How an attempt has ended. */
  public enum Result {
    COMPLETED,
    /** The job will be retried. */
    FAILED,
    DEAD,
    /** The worker has stopped or lost its lock. */
    RETURNED,
    /** The job had already left this worker, perhaps by a request whose answer was lost. */
    UNKNOWN
  }
}
