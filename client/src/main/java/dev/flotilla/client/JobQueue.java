package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.queue.JobRecord;
import dev.flotilla.client.queue.JobState;
import dev.flotilla.client.queue.QueueKeys;
import dev.flotilla.client.queue.Transitions;
import dev.flotilla.client.queue.WorkerSettings;
import dev.flotilla.client.routing.request.KvRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A queue of background jobs, whose keys are below {@code jobs/NAME/}. Enqueueing and completing a
 * job can be parts of the application's transactions. Jobs run only roughly in order. Immutable and
 * thread-safe.
 *
 * {@snippet :
 * JobQueue<String> shipping = client.queue("shipping", Codec.text());
 * client.transact(tx -> {
 *   tx.put("order/7", "tea");
 *   shipping.enqueue(tx, "7");
 *   return null;
 * });
 * Worker worker = shipping.work(8, job -> job.complete(tx -> tx.add("shipped", 1)));
 * }
 *
 * <p>The options {@link #maxAttempts}, {@link #backoff} and {@link #handlerTimeout} apply to the
 * workers that the returned queue starts. Give all workers of a queue the same ones.
 */
public final class JobQueue<T> {
  private static final int MAX_THREADS = 10_000;
  private static final int MAX_ATTEMPTS = 1_000_000;

  private final FlotillaClient client;
  private final QueueKeys keys;
  private final Codec<T> codec;
  private final int maxAttempts;
  private final Duration firstBackoff;
  private final Duration maxBackoff;
  private final Duration handlerTimeout;

  JobQueue(FlotillaClient client, String name, Codec<T> codec) {
    this(
        client,
        new QueueKeys(name),
        codec,
        /* maxAttempts= */ 20,
        /* firstBackoff= */ Duration.ofSeconds(1),
        /* maxBackoff= */ Duration.ofHours(1),
        /* handlerTimeout= */ Duration.ofMinutes(30));
  }

  private JobQueue(
      FlotillaClient client,
      QueueKeys keys,
      Codec<T> codec,
      int maxAttempts,
      Duration firstBackoff,
      Duration maxBackoff,
      Duration handlerTimeout) {
    this.client = client;
    this.keys = keys;
    this.codec = codec;
    this.maxAttempts = maxAttempts;
    this.firstBackoff = firstBackoff;
    this.maxBackoff = maxBackoff;
    this.handlerTimeout = handlerTimeout;
  }

  /** Enqueues a job by itself; see {@link NewJob#enqueue()}. */
  public void enqueue(T value) {
    job(value).enqueue();
  }

  /** Enqueues a job if the transaction commits. */
  public void enqueue(Transaction tx, T value) {
    job(value).enqueue(tx);
  }

  /**
   * Prepares a job that has a delay or a unique key. It is not enqueued yet.
   *
   * @throws IllegalArgumentException when the value cannot be encoded
   * @throws NotAppliedException with the code {@code TOO_LARGE} when it has more than 60 KiB
   */
  public NewJob job(T value) {
    byte[] payload = CodecCalls.encode(codec, value, keys.prefix());
    if (payload.length > JobRecord.MAX_PAYLOAD_BYTES) {
      throw new NotAppliedException(
          Outcome.Reason.INVALID,
          "a job has up to %d bytes, but this one has %d; store the data in a key, and enqueue its id"
              .formatted(JobRecord.MAX_PAYLOAD_BYTES, payload.length),
          Outcome.Code.TOO_LARGE);
    }
    return new NewJob(client, keys, new JobRecord("", ByteString.copyFrom(payload)), null);
  }

  /**
   * Returns this queue with another number of attempts after which a job is dead; 20 by default.
   */
  public JobQueue<T> maxAttempts(int attempts) {
    checkRange("attempts", attempts, MAX_ATTEMPTS);
    return new JobQueue<>(client, keys, codec, attempts, firstBackoff, maxBackoff, handlerTimeout);
  }

  /**
   * Returns this queue with other delays between attempts. They double from {@code first} to {@code
   * max}, by default from a second to an hour. Jitter shortens each by up to a half.
   */
  public JobQueue<T> backoff(Duration first, Duration max) {
    if (max.compareTo(first) < 0) {
      throw new IllegalArgumentException("the longest delay is shorter than the first: " + max);
    }
    return new JobQueue<>(
        client, keys, codec, maxAttempts, positive(first), positive(max), handlerTimeout);
  }

  /**
   * Returns this queue with another time after which a handler is interrupted; 30 minutes by
   * default. The attempt then fails, even if the handler continues.
   */
  public JobQueue<T> handlerTimeout(Duration timeout) {
    return new JobQueue<>(
        client, keys, codec, maxAttempts, firstBackoff, maxBackoff, positive(timeout));
  }

  /**
   * Starts a worker that runs up to this many jobs at a time, until it is closed. It keeps trying
   * while the cluster is unavailable.
   *
   * @throws NotAppliedException when the user may not read and write the queue's keys
   */
  public Worker work(int threads, JobHandler<T> handler) {
    checkRange("threads", threads, MAX_THREADS);
    WorkerSettings settings =
        new WorkerSettings(
            threads, maxAttempts, firstBackoff, maxBackoff, handlerTimeout, Lock.TTL);
    return Worker.start(
        new HandlerThreads<>(client, keys.name(), codec, handler, threads), keys, settings);
  }

  /**
   * Counts the jobs by listing their keys, which takes time for a large backlog. A job that changes
   * its state meanwhile may be counted twice or not at all.
   */
  public JobCounts counts() {
    return new JobCounts(
        count(JobState.READY),
        count(JobState.DELAYED),
        count(JobState.RUNNING),
        count(JobState.DEAD));
  }

  private long count(JobState state) {
    return client.scan(keys.prefix(state)).count();
  }

  /** Streams the dead jobs. */
  public Stream<DeadJob<T>> dead() {
    return client
        .scan(Request.scan(keys.prefix(JobState.DEAD)).withValues())
        .flatMap(stored ->
            keys.parse(ByteString.copyFrom(stored.bytes())).stream()
                .filter(key -> !key.id().isEmpty())
                .map(key ->
                    new DeadJob<>(
                        key.id(), ByteString.copyFrom(stored.value().orElseThrow()), codec)));
  }

  /**
   * Makes a dead job ready, with all its attempts.
   *
   * @return false if no dead job has this id
   * @throws NotAppliedException with the reason {@code CONDITION} when another job has its unique
   *     key by now
   */
  public boolean retry(String id) {
    TransactionLoop.requireOutside("retry");
    Optional<StoredValue> dead = client.get(keys.dead(id));
    if (dead.isEmpty()) {
      return false;
    }
    KvRequest txn =
        new KvRequest.Txn(
            new Transitions(keys)
                .retry(
                    id,
                    dead.get().revision(),
                    ByteString.copyFrom(dead.get().bytes()),
                    System.currentTimeMillis()));
    Outcome<Boolean> outcome = client.await(new Conditional<>(txn, answer -> true));
    boolean gone =
        outcome instanceof Outcome.NotApplied<Boolean> refused
            && refused.reason() == Outcome.Reason.CONDITION
            && refused.failedOperation().equals(OptionalInt.of(0));
    return !gone && outcome.orElseThrow();
  }

  /** Deletes a dead job, and returns whether there was one with this id. */
  public boolean discard(String id) {
    TransactionLoop.requireOutside("discard");
    return client.delete(keys.dead(id));
  }

  private static void checkRange(String name, int value, int max) {
    if (value < 1 || value > max) {
      throw new IllegalArgumentException("the %s are 1 to %d: %d".formatted(name, max, value));
    }
  }

  private static Duration positive(Duration time) {
    if (time.compareTo(Duration.ofMillis(1)) < 0) {
      throw new IllegalArgumentException("the time must be a millisecond or more: " + time);
    }
    return capped(time);
  }

  /** Limits a time to what nanoseconds can count, and raises a negative one to zero. */
  static Duration capped(Duration time) {
    return Duration.ofNanos(
        Math.clamp(TimeUnit.NANOSECONDS.convert(time), 0, Lock.FOREVER.toNanos()));
  }
}
