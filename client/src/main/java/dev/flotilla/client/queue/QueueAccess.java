package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A worker's requests and timers. Their callbacks run on the event loop, until it is closed. */
final class QueueAccess {
  static final int MAX_PAGE_KEYS = 1_000;

  /** How many jobs one transaction moves at most. */
  static final int BATCH = 32;

  /** The pause after a request has failed. */
  static final long RETRY_NANOS = 500_000_000L;

  private static final long WARNING_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Logger LOG = LoggerFactory.getLogger(QueueAccess.class);

  final QueueKeys keys;
  final Transitions transitions;
  final WorkerHost host;
  final TaskLoop loop;
  final RandomGenerator random;
  private @Nullable Long warnedNanos;
  private long activeNanos;
  private int batchSize = BATCH;
  private boolean closed;

  /** The first keys below a prefix. There are none only if the prefix has none. */
  record Page(List<KvAnswer.Key> keys, boolean hasMore) {}

  QueueAccess(QueueKeys keys, WorkerHost host, TaskLoop loop) {
    this.keys = keys;
    this.transitions = new Transitions(keys);
    this.host = host;
    this.loop = loop;
    this.random = loop.environment().random();
    markActive();
  }

  /** Notes that the worker has something to do. A failed request does so too. */
  void markActive() {
    activeNanos = loop.nanoTime();
  }

  long nanosSinceActive() {
    return loop.nanoTime() - activeNanos;
  }

  void execute(Runnable task) {
    loop.execute(() -> {
      if (!closed) {
        task.run();
      }
    });
  }

  /** A timer that is cancelled on the loop never runs, even if it was due already. */
  Cancellable after(long delayNanos, Runnable task) {
    boolean[] cancelled = new boolean[1];
    Runnable unlessCancelled =
        () -> {
          if (!cancelled[0]) {
            task.run();
          }
        };
    Cancellable timer =
        loop.environment().timer().after(delayNanos, () -> execute(unlessCancelled));
    return () -> {
      cancelled[0] = true;
      timer.cancel();
    };
  }

  void send(KvRequest request, Consumer<KvAnswer> then) {
    var unused =
        host.send(request)
            .thenAccept(answer ->
                execute(() -> {
                  KvAnswer cause = answer instanceof KvAnswer.OpFailed op ? op.cause() : answer;
                  if (cause instanceof KvAnswer.Failed failed) {
                    markActive();
                    warn(failed.message());
                  }
                  then.accept(answer);
                }));
  }

  /** Logs at most one failure per minute, because an outage makes every request fail. */
  void warn(String failure) {
    if (warnedNanos == null || loop.nanoTime() - warnedNanos >= WARNING_NANOS) {
      warnedNanos = loop.nanoTime();
      LOG.warn("A worker of the queue {} keeps trying after a failure: {}", keys.name(), failure);
    }
  }

  void commit(List<Command> ops, Consumer<KvAnswer> then) {
    send(new KvRequest.Txn(ops), then);
  }

  /** Returns how many jobs the next {@link #commitBatch} may move. */
  int batchSize() {
    return batchSize;
  }

  /**
   * Commits two operations for each job. A transaction with more operations than the user may send
   * in a second never succeeds, so such a refusal halves the later batches.
   */
  void commitBatch(List<Command> ops, Consumer<KvAnswer> then) {
    commit(
        ops,
        answer -> {
          if (answer instanceof KvAnswer.Failed failed
              && failed.code() == KvAnswer.FailureCode.TOO_LARGE) {
            int jobs = ops.size() / 2;
            batchSize = Math.clamp(jobs / 2, 1, batchSize);
          }
          then.accept(answer);
        });
  }

  static boolean isConflict(KvAnswer answer) {
    return answer instanceof KvAnswer.OpFailed failed
        && failed.cause() instanceof KvAnswer.ConditionFailed;
  }

  void read(ByteString key, Consumer<KvAnswer> then) {
    send(
        KvRequest.Read.ofValue(
            key.toByteArray(), KvRequest.SMALL_RESPONSE_BYTES, KvRequest.Consistency.LINEARIZABLE),
        then);
  }

  /** Passes on empty after a failure. */
  void list(String prefix, int limit, boolean withValues, Consumer<Optional<Page>> then) {
    list(KeyInterval.ofPrefix(ByteString.copyFromUtf8(prefix)), limit, withValues, then);
  }

  void list(KeyInterval range, int limit, boolean withValues, Consumer<Optional<Page>> then) {
    send(
        new KvRequest.Scan(range, limit, withValues),
        answer -> {
          if (!(answer instanceof KvAnswer.Keys page)) {
            then.accept(Optional.empty());
            return;
          }
          ByteString next = page.next();
          if (page.keys().isEmpty() && next != null) {
            list(range.startingAt(next), limit, withValues, then);
          } else {
            then.accept(Optional.of(new Page(page.keys(), next != null)));
          }
        });
  }

  List<JobKey> keysOf(Page page) {
    return page.keys().stream().flatMap(key -> keys.parse(key.name()).stream()).toList();
  }

  /** Returns the jobs of a page with values, and sets aside the keys that are none. */
  List<StoredJob> jobsOf(Page page) {
    List<StoredJob> jobs = new ArrayList<>();
    for (KvAnswer.Key listed : page.keys()) {
      keys.parse(listed.name())
          .ifPresent(key ->
              StoredJob.of(key, listed.revision(), listed.value())
                  .ifPresentOrElse(jobs::add, () -> change(key, readable -> List.of())));
    }
    return jobs;
  }

  /**
   * Reads a job, and tries once to commit the operations for it, if there are any. A key that is no
   * readable job becomes dead instead.
   */
  void change(JobKey key, Function<StoredJob, List<Command>> operations) {
    read(
        key.bytes(),
        answer -> {
          if (answer instanceof KvAnswer.Found found) {
            List<Command> ops =
                StoredJob.of(key, found.revision(), found.value())
                    .map(operations)
                    .orElseGet(
                        () -> transitions.setAside(key, found.revision(), found.value(), random));
            if (!ops.isEmpty()) {
              commit(ops, result -> {});
            }
          }
        });
  }

  void close() {
    closed = true;
  }
}
