package dev.flotilla.redis.listing;

import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.scan.EpochRound;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Caches the key counts of all Redis databases for INFO. The counts are refreshed only on demand,
 * by a {@link CounterRound}, so that idle groups stay idle. Thread-safe.
 */
public final class KeyspaceStatistics {
  /**
   * The maximum time to wait for a refresh. Some client libraries send INFO on every new
   * connection, so an outage must not delay the reply for long.
   */
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final KvService router;

  private final RouterEnvironment environment;

  /**
   * The highest number of expired keys that each group has reported. Keeping the maximum makes the
   * sum monotonic, although groups can be removed and their replicas may have started counting at
   * different times.
   */
  private final Map<Integer, Long> expiredByGroup = new TreeMap<>();

  private List<DatabaseCount> databases = List.of();

  /** The future of the refresh in progress, or null if there is none. */
  private @Nullable CompletableFuture<Void> refreshing;

  public KeyspaceStatistics(KvService router, RouterEnvironment environment) {
    this.router = router;
    this.environment = environment;
  }

  /**
   * Reads the groups' counters in a round that starts after this call, and that callers share. The
   * future completes normally, on any thread, when that round has ended or has taken too long.
   */
  public CompletableFuture<Void> refresh() {
    CompletableFuture<Void> running;
    synchronized (this) {
      running = refreshing;
    }
    return running == null ? startOrJoinRound() : running.thenCompose(_ -> startOrJoinRound());
  }

  private CompletableFuture<Void> startOrJoinRound() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    synchronized (this) {
      if (refreshing != null) {
        return refreshing;
      }
      refreshing = done;
    }
    long waitNanos = MAX_WAIT_NANOS + 2 * router.wanRttNanos();
    RouterEnvironment.Cancellable timeout =
        environment.timer().after(waitNanos, () -> done.complete(null));
    var _ =
        CounterRound.run(router, environment, CountKeyspace.getDefaultInstance())
            .whenComplete((round, _) -> {
              onRoundFinished(round);
              timeout.cancel();
              done.complete(null);
            });
    return done;
  }

  /** Stores a round's result, unless it failed: a partial sum would look like data loss. */
  private synchronized void onRoundFinished(EpochRound.@Nullable Result<KvAnswer> round) {
    refreshing = null;
    if (round == null || round.failure() != null) {
      return;
    }
    Map<Integer, DatabaseCount> sums = new TreeMap<>();
    CounterRound.countsOf(round)
        .forEach(count -> sums.merge(count.getDatabase(), count, KeyspaceStatistics::sum));
    databases = List.copyOf(sums.values());
    for (KvAnswer answer : round.answers().values()) {
      long expired = ((KvAnswer.KeyCounts) answer).count().getExpiredKeys();
      expiredByGroup.merge(answer.group(), expired, Math::max);
    }
  }

  private static DatabaseCount sum(DatabaseCount one, DatabaseCount other) {
    return one.toBuilder()
        .setKeys(one.getKeys() + other.getKeys())
        .setKeysWithTtl(one.getKeysWithTtl() + other.getKeysWithTtl())
        .setTtlSeconds(one.getTtlSeconds() + other.getTtlSeconds())
        .build();
  }

  /** Returns the counts of the non-empty databases in order, or none before a round succeeds. */
  public synchronized List<DatabaseCount> databases() {
    return databases;
  }

  /** Like {@link #databases}, but as they were before these keys were added. */
  public List<DatabaseCount> databasesBefore(List<DatabaseCount> added) {
    Map<Integer, DatabaseCount> counts = new TreeMap<>();
    databases().forEach(count -> counts.put(count.getDatabase(), count));
    for (DatabaseCount change : added) {
      DatabaseCount now =
          counts.getOrDefault(change.getDatabase(), DatabaseCount.getDefaultInstance());
      long keysWithTtl = Math.max(0, now.getKeysWithTtl() - change.getKeysWithTtl());
      counts.put(
          change.getDatabase(),
          change.toBuilder()
              .setKeys(now.getKeys() - change.getKeys())
              .setKeysWithTtl(keysWithTtl)
              .setTtlSeconds(now.getTtlSeconds() / Math.max(1, now.getKeysWithTtl()) * keysWithTtl)
              .build());
    }
    return counts.values().stream().filter(count -> count.getKeys() > 0).toList();
  }

  /** Returns the total number of expired keys, or empty before the first successful round. */
  public synchronized OptionalLong expiredKeys() {
    return expiredByGroup.values().stream().mapToLong(Long::longValue).reduce(Long::sum);
  }
}
