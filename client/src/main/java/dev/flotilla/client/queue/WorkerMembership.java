package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.lock.KeyLease;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A worker's lock, and what follows from it: the worker's name, its preferred partitions and the
 * cluster's time. A name is never used twice, so a worker whose key is absent has gone for good.
 */
final class WorkerMembership {
  /** An idle worker renews its lock and lists the queue this many times less often. */
  static final int IDLE_FACTOR = 6;

  private final QueueAccess access;
  private final ByteString description;
  private final Duration ttl;
  private final Runnable onJoined;
  private final Runnable onLost;

  /** Completes after the first attempt to join, with its failure if a retry would fail too. */
  final CompletableFuture<Optional<KvAnswer.Failed>> firstAttempt = new CompletableFuture<>();

  private final SortedSet<String> members = new TreeSet<>();
  private @Nullable KeyLease lease;
  private @Nullable String name;
  private boolean idle;
  private boolean changesTtl;
  private int rank;
  private int count = 1;

  // The cluster's time was at least clusterMillis at the local time clockNanos.
  private long clusterMillis;
  private long clockNanos;

  WorkerMembership(
      QueueAccess access, String description, Duration ttl, Runnable onJoined, Runnable onLost) {
    this.access = access;
    this.description = ByteString.copyFromUtf8(description);
    this.ttl = ttl;
    this.onJoined = onJoined;
    this.onLost = onLost;
  }

  void join() {
    String candidate = HexFormat.of().toHexDigits(access.random.nextLong());
    long sentNanos = access.loop.nanoTime();
    acquire(
        KeyLease.acquisition(keyOf(candidate), description, ttl.toNanos()),
        answer -> {
          if (answer instanceof KvAnswer.Written written) {
            hold(candidate, written.revision(), sentNanos, /* asIdle= */ false);
          } else {
            access.after(QueueAccess.RETRY_NANOS, this::join);
          }
          firstAttempt.complete(
              answer instanceof KvAnswer.Failed failed
                      && !failed.code().retryable()
                      && !isQuotaFull(failed)
                  ? Optional.of(failed)
                  : Optional.empty());
        });
  }

  private void acquire(KvRequest.Write put, Consumer<KvAnswer> then) {
    access.send(
        put,
        answer -> {
          if (isQuotaFull(answer)) {
            findUnownedJob(found ->
                found.ifPresentOrElse(
                    job -> acquireBeside(job, put.message(), then), () -> then.accept(answer)));
          } else {
            then.accept(answer);
          }
        });
  }

  /** Finds a waiting job, or else a running one whose worker has gone. */
  private void findUnownedJob(Consumer<Optional<StoredJob>> then) {
    findFirstJob(
        access.keys.waitingJobs(),
        waiting -> {
          if (waiting.isPresent()) {
            then.accept(waiting);
          } else {
            findOrphan(then);
          }
        });
  }

  /** The first running job is enough, because its worker rescues the others if it is alive. */
  private void findOrphan(Consumer<Optional<StoredJob>> then) {
    findFirstJob(
        KeyInterval.ofPrefix(ByteString.copyFromUtf8(access.keys.prefix(JobState.RUNNING))),
        running ->
            running.ifPresentOrElse(
                job ->
                    access.read(
                        keyOf(job.key().worker()),
                        lock ->
                            then.accept(
                                lock instanceof KvAnswer.Absent ? running : Optional.empty())),
                () -> then.accept(running)));
  }

  private void findFirstJob(KeyInterval range, Consumer<Optional<StoredJob>> then) {
    access.list(
        range,
        1,
        /* withValues= */ true,
        page -> then.accept(page.flatMap(listed -> access.jobsOf(listed).stream().findFirst())));
  }

  /**
   * Takes the lock while renaming a job, because a full quota accepts a transaction that removes a
   * key. Otherwise no worker could start to drain the queue that has filled it.
   */
  private void acquireBeside(StoredJob job, Command put, Consumer<KvAnswer> then) {
    access.commit(
        Stream.concat(Stream.of(put), access.transitions.rename(job).stream()).toList(),
        answer ->
            then.accept(
                answer instanceof KvAnswer.Committed done && !done.results().isEmpty()
                    ? done.answer(0, put)
                    : answer));
  }

  private static boolean isQuotaFull(KvAnswer answer) {
    return answer instanceof KvAnswer.Failed failed
        && failed.code() == KvAnswer.FailureCode.QUOTA_EXCEEDED;
  }

  private long ttlNanos(boolean asIdle) {
    return ttl.toNanos() * (asIdle ? IDLE_FACTOR : 1);
  }

  private void hold(String candidate, long revision, long sentNanos, boolean asIdle) {
    KeyLease acquired =
        new KeyLease(
            access.host::send,
            access.loop.environment(),
            keyOf(candidate),
            revision,
            ttlNanos(asIdle));
    lease = acquired;
    idle = asIdle;
    changesTtl = false;
    acquired.start(sentNanos, () -> access.execute(() -> readClock(candidate, acquired)));
    readClock(candidate, acquired);
    var unused =
        acquired
            .ended()
            .thenRun(() ->
                access.execute(() -> {
                  if (acquired.equals(lease) && !changesTtl) {
                    rejoin();
                  }
                }));
  }

  private void rejoin() {
    access.warn("the worker has lost its lock, and returns its jobs");
    name = null;
    onLost.run();
    join();
  }

  /** Changes the lock's time to live. The worker has no name until that has been confirmed. */
  void setIdle(boolean wanted, Runnable then) {
    KeyLease old = lease;
    String current = name();
    if (wanted == idle || old == null || current == null) {
      return;
    }
    changesTtl = true;
    old.markLost();
    long sentNanos = access.loop.nanoTime();
    access.send(
        old.renewal(ttlNanos(wanted)),
        answer -> {
          if (answer instanceof KvAnswer.Written) {
            hold(current, old.revision(), sentNanos, wanted);
            then.run();
          } else {
            var unused = old.release();
            rejoin();
          }
        });
  }

  /** Returns whether the lock lasts so long that the worker must not claim a job. */
  boolean isIdle() {
    return idle;
  }

  /** The answer to a read has the group's time. */
  private void readClock(String candidate, KeyLease renewed) {
    access.read(
        renewed.key(),
        answer -> {
          if (answer instanceof KvAnswer.Found found && renewed.nanosLeft() > 0) {
            clusterMillis = found.clockMillis();
            clockNanos = access.loop.nanoTime();
            if (name == null) {
              name = candidate;
              add(candidate);
              onJoined.run();
            }
          }
        });
  }

  ByteString keyOf(String worker) {
    return ByteString.copyFromUtf8(access.keys.workers() + worker);
  }

  /** Returns the worker's name, or null while it has no lock. */
  @Nullable String name() {
    return lease != null && lease.nanosLeft() > 0 ? name : null;
  }

  /** Returns a time that the cluster has reached. It is valid once the worker has had a name. */
  long nowMillis() {
    return clusterMillis + TimeUnit.NANOSECONDS.toMillis(access.loop.nanoTime() - clockNanos);
  }

  boolean prefers(int partition) {
    return partition % count == rank;
  }

  boolean contains(String worker) {
    return members.contains(worker);
  }

  void add(String worker) {
    members.add(worker);
    rankSelf();
  }

  /** Lists the workers. If that fails, this one assumes that it is alone, and so does all work. */
  void refresh(Runnable then) {
    String prefix = access.keys.workers();
    access.list(
        prefix,
        QueueAccess.MAX_PAGE_KEYS,
        /* withValues= */ false,
        page -> {
          members.clear();
          page.stream()
              .flatMap(listed -> listed.keys().stream())
              .forEach(key -> members.add(key.name().toStringUtf8().substring(prefix.length())));
          rankSelf();
          then.run();
        });
  }

  private void rankSelf() {
    if (name != null) {
      members.add(name);
      rank = members.headSet(name).size();
      count = members.size();
    }
  }

  /** Releases the lock. Call this after the access has been closed. */
  CompletableFuture<Void> leave() {
    return lease == null ? CompletableFuture.allOf() : lease.release();
  }
}
