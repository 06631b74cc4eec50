package dev.flotilla.client.queue;

import com.google.protobuf.ByteString;
import dev.flotilla.client.lock.KeyLease;
import dev.flotilla.client.routing.request.KvAnswer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A worker's lock, and what follows from it: the worker's name, its preferred partitions and the
 * cluster's time. A name is never used twice, so a worker whose key is absent has gone for good.
 */
final class WorkerMembership {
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
    ByteString key = keyOf(candidate);
    long sentNanos = access.loop.nanoTime();
    access.send(
        KeyLease.acquisition(key, description, ttl.toNanos()),
        answer -> {
          if (answer instanceof KvAnswer.Written written) {
            hold(
                candidate,
                new KeyLease(
                    access.host::send,
                    access.loop.environment(),
                    key,
                    written.revision(),
                    ttl.toNanos()),
                sentNanos);
          } else {
            access.after(QueueAccess.RETRY_NANOS, this::join);
          }
          firstAttempt.complete(
              answer instanceof KvAnswer.Failed failed && !failed.code().retryable()
                  ? Optional.of(failed)
                  : Optional.empty());
        });
  }

  private void hold(String candidate, KeyLease acquired, long sentNanos) {
    lease = acquired;
    acquired.start(sentNanos, () -> access.execute(() -> readClock(candidate, acquired)));
    readClock(candidate, acquired);
    var unused =
        acquired
            .ended()
            .thenRun(() ->
                access.execute(() -> {
                  access.warn("the worker has lost its lock, and returns its jobs");
                  name = null;
                  onLost.run();
                  join();
                }));
  }

  /** The key's expiry tells when the group applied the last renewal, by the group's own clock. */
  private void readClock(String candidate, KeyLease renewed) {
    access.read(
        renewed.key(),
        answer -> {
          if (answer instanceof KvAnswer.Found found && renewed.nanosLeft() > 0) {
            clusterMillis = found.expiresAtMillis() - ttl.toMillis();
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

  /** Returns the name under which the worker may claim jobs, or null while it has no lock. */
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
