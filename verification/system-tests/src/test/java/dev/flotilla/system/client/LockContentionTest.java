package dev.flotilla.system.client;

import static dev.flotilla.system.client.GuardedCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.Keyspace;
import dev.flotilla.client.Lock;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The requests of a client's waiters must grow with their number, and not with its square. */
@Tag("slow")
final class LockContentionTest extends ClientPaths {
  private static final int WAITERS = 80;

  private MeterRegistry registry;

  @BeforeEach
  void countRequests() {
    registry = new SimpleMeterRegistry();
    Metrics.addRegistry(registry);
  }

  @AfterEach
  void stopCounting() {
    Metrics.removeRegistry(registry);
  }

  private long requests() {
    return registry.get("flotilla.client.requests").timers().stream().mapToLong(Timer::count).sum();
  }

  private static List<CompletableFuture<Void>> start(Runnable waiter) {
    return IntStream.range(0, WAITERS)
        .mapToObj(_ -> CompletableFuture.runAsync(waiter, Thread::startVirtualThread))
        .toList();
  }

  /** Returns when the new thread waits, by which time it has its place among the waiters. */
  private static CompletableFuture<Void> startWaiting(Runnable waiter) {
    return CompletableFuture.runAsync(
        waiter,
        task -> {
          Thread thread = Thread.ofPlatform().daemon().start(task);
          await()
              .atMost(TIMEOUT)
              .pollInterval(Duration.ofMillis(1))
              .until(() -> thread.getState() == Thread.State.TIMED_WAITING);
        });
  }

  /** A newcomer that tries at once wins only some of its races against the first waiter. */
  @RepeatedTest(20)
  void aThreadThatLocksAgainDoesNotOvertakeTheWaitersOfItsClient() {
    Queue<Integer> turns = new ConcurrentLinkedQueue<>();
    IntConsumer takeTurn =
        number -> {
          try (Lock _ = ann.shardedLock("shop/fair")) {
            turns.add(number);
          }
        };
    List<CompletableFuture<Void>> waiters;
    try (Lock _ = ann.shardedLock("shop/fair")) {
      waiters =
          IntStream.range(0, 2).mapToObj(i -> startWaiting(() -> takeTurn.accept(i))).toList();
    }
    takeTurn.accept(2);
    waiters.forEach(CompletableFuture::join);
    assertThat(turns).containsExactly(0, 1, 2);
  }

  @Test
  void aReleaseWakesOneWaiterForAShardedLock() {
    List<CompletableFuture<Void>> waiters;
    try (Lock _ = ann.shardedLock("shop/crowded")) {
      Runnable waiter = () -> ann.shardedLock("shop/crowded").close();
      waiters = IntStream.range(0, WAITERS).mapToObj(_ -> startWaiting(waiter)).toList();
      assertThat(ann.shardedLock("shop/crowded", Duration.ofMillis(50))).isEmpty();
    }
    waiters.forEach(CompletableFuture::join);
    assertThat(requests()).isLessThan(10L * WAITERS);
  }

  @Test
  void aWriteWakesOneWaiterForAKeyspaceLock() {
    Keyspace keyspace = cluster.direct.keyspace();
    Queue<Long> tokens = new ConcurrentLinkedQueue<>();
    List<CompletableFuture<Void>> waiters;
    try (Lock _ = keyspace.lock("crowded")) {
      waiters =
          start(() -> {
            try (Lock lock = keyspace.lock("crowded")) {
              tokens.add(lock.token());
            }
          });
      await().atMost(TIMEOUT).until(() -> keyspace.list("crowded/").size() > WAITERS);
      assertThat(keyspace.lock("crowded", Duration.ofMillis(50))).isEmpty();
      long before = requests();
      IntStream.range(0, WAITERS).forEach(_ -> keyspace.put("unrelated", ""));
      assertThat(requests() - before).isLessThan(15L * WAITERS);
    }
    waiters.forEach(CompletableFuture::join);
    assertThat(List.copyOf(tokens)).hasSize(WAITERS).isSorted();
  }
}
