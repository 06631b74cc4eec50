package dev.flotilla.client;

import dev.flotilla.client.queue.JobRecord;
import dev.flotilla.client.queue.JobState;
import dev.flotilla.client.queue.QueueKeys;
import dev.flotilla.client.queue.Transitions;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A job with its options, before it is enqueued. Immutable: each option returns a new object.
 *
 * {@snippet :
 * JobQueue<String> reminders = client.queue("reminders", Codec.text());
 * boolean isNew = reminders.job("ann").delay(Duration.ofHours(1)).unique("ann").enqueue();
 * }
 */
public final class NewJob {
  private static final SecureRandom RANDOM = new SecureRandom();

  private final FlotillaClient client;
  private final QueueKeys keys;
  private final JobRecord record;

  /**
   * Maps the time of the enqueueing to the due time. It is null for a job that is ready at once.
   */
  private final @Nullable Function<Instant, Instant> due;

  NewJob(
      FlotillaClient client,
      QueueKeys keys,
      JobRecord record,
      @Nullable Function<Instant, Instant> due) {
    this.client = client;
    this.keys = keys;
    this.record = record;
    this.due = due;
  }

  /** Lets the job wait for this time, which counts from this process's clock. */
  public NewJob delay(Duration delay) {
    Duration wait = JobQueue.capped(delay);
    return new NewJob(client, keys, record, wait.isPositive() ? now -> now.plus(wait) : null);
  }

  /** Lets the job wait until the cluster's clock has reached this time. */
  public NewJob at(Instant time) {
    Instant latest = Instant.ofEpochMilli(QueueKeys.MAX_MILLIS);
    Instant capped = time.isAfter(latest) ? latest : time;
    return new NewJob(
        client, keys, record, now -> capped.isBefore(Instant.EPOCH) ? Instant.EPOCH : capped);
  }

  /**
   * Enqueues the job only if no waiting or running job of the queue has this key.
   *
   * @param key 1 to 512 bytes
   */
  public NewJob unique(String key) {
    if (key.isEmpty() || Utf8.bytes(key).length > JobRecord.MAX_UNIQUE_BYTES) {
      throw new IllegalArgumentException(
          "a unique key has 1 to " + JobRecord.MAX_UNIQUE_BYTES + " bytes");
    }
    return new NewJob(client, keys, new JobRecord(key, record.payload()), due);
  }

  /**
   * Enqueues the job by itself. After an unknown outcome, another call may add a second job.
   *
   * @return false if another job has the {@link #unique} key
   * @throws IllegalStateException within {@code transact}, where the transaction must be passed
   */
  public boolean enqueue() {
    TransactionLoop.requireOutside("enqueue");
    return client.transact(this::enqueue);
  }

  /**
   * Enqueues the job if the transaction commits.
   *
   * @return false if another job has the {@link #unique} key
   */
  public boolean enqueue(Transaction tx) {
    String unique = record.unique();
    if (!unique.isEmpty() && tx.get(keys.unique(unique)).isPresent()) {
      return false;
    }
    String id = keys.newId(tx.run.firstKey(), client.runtime.path.shardedKeys().slots(), RANDOM);
    Instant now = Instant.now();
    tx.run.write(
        new Transitions(keys)
            .enqueue(
                id,
                record,
                due == null ? JobState.READY : JobState.DELAYED,
                (due == null ? now : due.apply(now)).toEpochMilli()));
    if (!unique.isEmpty()) {
      tx.put(keys.unique(unique), id);
    }
    return true;
  }
}
