package dev.flotilla.balancer.sizes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.watch.MovingCluster;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs size scans against real state machines behind a router, in simulated time. */
final class SizeScanTest {
  private static final long MILLI = MovingCluster.MILLI;
  private static final String LARGE = "{large}";

  @AutoClose private final MovingCluster cluster = new MovingCluster(1);
  private final SizeScanScheduler turns =
      new SizeScanScheduler(cluster.router, cluster.environment.timer());
  private int rounds;

  @BeforeEach
  void reachTheLevel() {}

  private void put(String key, int valueBytes) {
    Put.Builder put =
        Put.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[valueBytes]));
    var _ =
        cluster.router.execute(
            new KvRequest.Write(Command.newBuilder().setPut(put)), CallOptions.DEFAULT);
    cluster.world.pass(3 * MILLI);
  }

  private static SizeScan walk() {
    return new SizeScan(new SizeScan.Scope(ByteString.EMPTY, List.of(KeyInterval.ALL), 1, 1));
  }

  private CompletableFuture<Optional<KvAnswer.Failed>> start(SizeScan walk) {
    return turns.run(
        walk,
        CallOptions.DEFAULT,
        () -> {
          rounds++;
          return null;
        });
  }

  /** Advances time until the future completes, and returns the elapsed milliseconds. */
  private int await(CompletableFuture<?> end, Runnable eachMilli) {
    int millis = 0;
    for (; !end.isDone() && millis < 60_000; millis++) {
      eachMilli.run();
      cluster.world.pass(MILLI);
    }
    assertThat(end).isCompleted();
    return millis;
  }

  /** The large slot takes several steps, so it also moves while it is half counted. */
  @Test
  void everyKeyCountsOnceWhileItsSlotMoves() {
    cluster.addGroup(2);
    cluster.layoutLagNanos = 3 * MILLI;
    List<String> keys = new ArrayList<>();
    for (int i = 100; i < 300; i++) {
      keys.add("small/" + i);
      put("small/" + i, 1);
    }
    for (int i = 0; i < 80; i++) {
      put(LARGE + "%02d".formatted(i) + "x".repeat(4_000) + ":", 0);
    }
    SplittableRandom random = new SplittableRandom(1);
    Deque<Runnable> move = new ArrayDeque<>();
    SizeScan walk = walk();
    CompletableFuture<Optional<KvAnswer.Failed>> end = start(walk);

    await(
        end,
        () -> {
          if (!move.isEmpty()) {
            move.remove().run();
          } else if (random.nextInt(3) == 0) {
            String key = random.nextBoolean() ? LARGE : keys.get(random.nextInt(keys.size()));
            move.addAll(cluster.steps(key, 3 - cluster.ownerOf(key)));
          }
        });

    assertThat(end.join()).isEmpty();
    assertThat(walk.accumulator().total()).isEqualTo(new KeyTotals(280, 200 * 10 + 80 * 4_010, 0));
    assertThat(walk.accumulator().prefixes(100)).hasSize(81);
  }

  @Test
  void scansRunTheirRoundsOneAtATime() {
    int quiet =
        await(
            CompletableFuture.allOf(start(walk()), start(walk()), start(walk()), start(walk())),
            () -> {});
    int quietRounds = rounds;

    // A round takes two milliseconds.
    assertThat(quiet).isBetween(2 * (quietRounds - 4), 2 * quietRounds);
  }

  @Test
  void anUnreachableGroupFailsTheCurrentScanButNotALaterOne() {
    cluster.addGroup(2);
    cluster.move("k", 2);
    cluster.down.add(2);
    CompletableFuture<Optional<KvAnswer.Failed>> failed = start(walk());
    await(failed, () -> {});
    assertThat(failed.join()).isPresent();

    cluster.down.clear();
    cluster.world.pass(60_000 * MILLI);
    CompletableFuture<Optional<KvAnswer.Failed>> next = start(walk());
    await(next, () -> {});
    assertThat(next.join()).isEmpty();
  }

  @Test
  void aStoppedScanRunsNoFurtherRounds() {
    CompletableFuture<Optional<KvAnswer.Failed>> end = start(walk());
    cluster.world.pass(5 * MILLI);
    int before = rounds;

    end.complete(Optional.empty());
    cluster.world.pass(1_000 * MILLI);

    assertThat(rounds).isPositive().isEqualTo(before);
  }
}
