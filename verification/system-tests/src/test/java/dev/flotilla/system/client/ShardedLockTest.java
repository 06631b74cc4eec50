package dev.flotilla.system.client;

import static dev.flotilla.system.client.GuardedCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.ShardedLock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
final class ShardedLockTest extends ClientPaths {
  private static void assertLost(
      FlotillaClient client, ShardedLock lock, String key, boolean writes) {
    assertThatThrownBy(() ->
            client.transact(tx -> {
              tx.require(lock);
              if (writes) {
                tx.put("shop/by-the-loser", "");
              }
              return null;
            }))
        .isInstanceOfSatisfying(
            NotAppliedException.class,
            e -> {
              assertThat(e.reason()).isEqualTo(Outcome.Reason.CONDITION);
              assertThat(e.key()).contains(key);
            });
    assertThat(client.get("shop/by-the-loser")).isEmpty();
    assertThat(lock.isHeld()).isFalse();
  }

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void holdersTakeTurnsWithRisingTokens(FlotillaClient client) {
    List<Long> tokens = new ArrayList<>();
    AtomicInteger inside = new AtomicInteger();
    Runnable holder =
        () -> {
          for (int i = 0; i < 5; i++) {
            try (ShardedLock lock = client.shardedLock("shop/turns")) {
              assertThat(inside.incrementAndGet()).isOne();
              assertThat(client.shardedLock("shop/turns", Duration.ZERO)).isEmpty();
              tokens.add(lock.token());
              inside.decrementAndGet();
            }
          }
        };
    IntStream.range(0, 4)
        .mapToObj(_ -> CompletableFuture.runAsync(holder, Thread::startVirtualThread))
        .toList()
        .forEach(CompletableFuture::join);

    assertThat(tokens).hasSize(20).isSorted().doesNotHaveDuplicates();
    assertThat(client.get("shop/turns")).isEmpty();
  }

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void aTransactionFailsOnceTheLockHasPassedOn(FlotillaClient client) {
    for (boolean writes : List.of(true, false)) {
      ShardedLock first = client.shardedLock("shop/passed");
      client.delete("shop/passed");
      try (ShardedLock second = client.shardedLock("shop/passed", TIMEOUT).orElseThrow()) {
        assertLost(client, first, "shop/passed", writes);
        first.close();
        assertThat(client.get("shop/passed").orElseThrow().revision()).isEqualTo(second.token());
      }
      assertLost(client, first, "shop/passed", writes);
    }
  }

  @ParameterizedTest(autoCloseArguments = false)
  @MethodSource("clients")
  void anInterruptedWaiterLeavesNoKeyBehind(FlotillaClient client) throws InterruptedException {
    for (int round = 0; round < 20; round++) {
      Thread waiter =
          Thread.ofPlatform()
              .uncaughtExceptionHandler((_, _) -> {})
              .start(() -> client.shardedLock("shop/interrupted").close());
      while (waiter.isAlive() && waiter.getState() != Thread.State.TIMED_WAITING) {
        Thread.onSpinWait();
      }
      waiter.interrupt();
      waiter.join();

      // A key without a holder would stay for ten seconds.
      client.shardedLock("shop/interrupted", Duration.ofSeconds(8)).orElseThrow().close();
    }
  }

  @Test
  void aRenewalDuringTheFunctionIsNoConflict() {
    AtomicInteger runs = new AtomicInteger();
    try (ShardedLock lock = ann.shardedLock("shop/slow")) {
      ann.transact(tx -> {
        runs.incrementAndGet();
        tx.require(lock);
        await()
            .atMost(TIMEOUT)
            .until(() -> ann.get("shop/slow").orElseThrow().changeRevision() > lock.token());
        tx.write(Request.add("shop/stock", 1).between(0, 1));
        return null;
      });
      assertThatIllegalStateException().isThrownBy(() -> ann.shardedLock("shop/slow"));
      assertThatThrownBy(() ->
              ann.transact(tx -> {
                tx.require(lock);
                tx.write(Request.add("shop/stock", 1).between(0, 1));
                return null;
              }))
          .isInstanceOfSatisfying(
              NotAppliedException.class, e -> assertThat(e.key()).contains("shop/stock"));
      assertThat(lock.isHeld()).isTrue();
    }
    assertThat(runs).hasValue(1);
  }

  @Test
  void closingTheClientReleasesItsLocks() {
    ShardedLock lock;
    try (FlotillaClient bob = cluster.connectAs("bob")) {
      lock = bob.shardedLock("shop/left");
      assertThatThrownBy(() -> bob.shardedLock("elsewhere")).hasMessageContaining("permission");
    }
    assertThat(lock.ended()).isDone();
    assertThat(ann.get("shop/left")).isEmpty();
  }

  @Test
  void aLockWhoseAnswerIsLostIsNotAcquired() throws IOException {
    try (Relay relay = new Relay(cluster.port(0));
        FlotillaClient client = GuardedCluster.patient(relay.url()).token("ann").connect()) {
      relay.losesAnswers = true;
      assertThatThrownBy(() ->
              client.withTimeout(Duration.ofSeconds(1)).shardedLock("shop/unheard", Duration.ZERO))
          .isInstanceOf(NotAppliedException.class)
          .hasMessageContaining("not acquired");
      relay.cut();
      client.shardedLock("shop/unheard").close();
    }
  }
}
