package dev.flotilla.balancer.watch;

import static dev.flotilla.balancer.watch.MovingCluster.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.DirectFeeds;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.client.routing.scan.RangeDelete;
import dev.flotilla.client.routing.scan.RangeDelete.Progress;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.mvcc.v1.Event;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests writes, scans and watches while slots move between real state machines.
 *
 * <p>For a long run, set {@code -Dflotilla.moves.seeds=1000}.
 */
final class MovingSlotsTest {
  private static final List<String> KEYS = List.of("k0", "k1", "k2", "k3", "k4", "k5");
  private static final KeyInterval RANGE = KeyInterval.ofPrefix(ByteString.copyFromUtf8("k"));

  private MovingCluster cluster;
  private KeyFeeds shared;
  private KeyWatches direct;
  private MergingScan lists;

  MovingSlotsTest() {
    open(0);
  }

  private void open(long seed) {
    cluster = new MovingCluster(seed);
    TaskLoop loop = new TaskLoop(cluster.world::execute, cluster.environment);
    shared =
        new KeyFeeds(
            cluster.router,
            cluster.router,
            cluster.environment,
            loop.executor(),
            new MemoryPool(MemoryPlan.SMALLEST));
    DirectFeeds feeds = new DirectFeeds(cluster.router, loop, CallOptions.DEFAULT);
    direct = new KeyWatches(cluster.router, cluster.router, feeds, loop, CallOptions.DEFAULT);
    lists =
        new MergingScan(cluster.router, cluster.environment.ticker(), cluster.environment.timer());
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  /** Keeps the values of each counter, and the last position. */
  private final class Client implements KeyWatch.Listener {
    final Map<String, List<Long>> values = new HashMap<>();
    Optional<WatchPosition> last = Optional.empty();
    KeyWatch watch;
    boolean ready = true;
    int missed;

    Client connect(boolean atBalancer) {
      disconnect();
      watch = atBalancer ? shared.watch(RANGE, last, this) : direct.watch(RANGE, last, this);
      watch.start();
      return this;
    }

    void disconnect() {
      if (watch != null) {
        watch.close();
        cluster.world.run();
      }
    }

    List<Long> of(String key) {
      return values.computeIfAbsent(key, _ -> new ArrayList<>());
    }

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public void onChanges(List<Event> changes, WatchPosition position) {
      for (Event change : changes) {
        of(change.getKv().getKey().toStringUtf8())
            .add(Long.parseLong(change.getKv().getValue().toStringUtf8()));
      }
      onProgress(position);
    }

    @Override
    public void onProgress(WatchPosition position) {
      last = WatchPosition.parse(position.toString());
    }

    @Override
    public void onResumedAfterLoss(WatchPosition position) {
      missed++;
      onProgress(position);
    }

    @Override
    public void onEnded() {
      throw new AssertionError("the watch ended");
    }
  }

  private CompletableFuture<KvAnswer> increment(String key) {
    byte[] name = key.getBytes(StandardCharsets.UTF_8);
    return cluster.router.execute(Writes.add(name, 1, 0, Long.MAX_VALUE, 0), CallOptions.DEFAULT);
  }

  private void incrementAndWait(String key) {
    CompletableFuture<KvAnswer> answer = increment(key);
    pass(100);
    assertThat(answer.getNow(null)).isInstanceOf(KvAnswer.Written.class);
  }

  private CompletableFuture<KvAnswer> list() {
    return lists.page(new KvRequest.Scan(RANGE, 100, false), CallOptions.DEFAULT);
  }

  private void pass(long millis) {
    cluster.world.pass(millis * MILLI);
  }

  private static List<Long> from(long first, long last) {
    return LongStream.rangeClosed(first, last).boxed().toList();
  }

  @Test
  @Tag("slow")
  void nothingIsLostRepeatedOrReorderedUnderRandomMoves() {
    for (long seed = 1; seed <= Integer.getInteger("flotilla.moves.seeds", 12); seed++) {
      close();
      open(seed);
      new Run(seed).check();
    }
  }

  private final class Run {
    private final long seed;
    private final SplittableRandom random;
    private final Map<String, Long> counts = new HashMap<>();
    private final List<CompletableFuture<KvAnswer>> writes = new ArrayList<>();
    private final List<CompletableFuture<KvAnswer>> pages = new ArrayList<>();
    private final List<Client> clients = new ArrayList<>();
    private final List<Move> moves = new ArrayList<>();
    private int groups = 1;

    private record Move(String key, int source, int target, Deque<Runnable> steps) {}

    Run(long seed) {
      this.seed = seed;
      this.random = new SplittableRandom(seed);
    }

    void check() {
      clients.add(new Client().connect(true));
      clients.add(new Client().connect(false));
      pass(100);
      KEYS.forEach(this::write);
      pass(100);
      cluster.lossRate = 0.05;
      cluster.layoutLagNanos = random.nextLong(20) * MILLI;
      for (int i = 0; i < 500; i++) {
        act();
        pass(random.nextInt(4));
      }
      moves.forEach(move -> move.steps.forEach(Runnable::run));
      for (Client client : clients) {
        client.ready = true;
        client.watch.resume();
      }
      pass(2_000);
      checkAnswers();
      checkWatches();
    }

    private void write(String key) {
      counts.merge(key, 1L, Long::sum);
      writes.add(increment(key));
    }

    private void act() {
      String key = KEYS.get(random.nextInt(KEYS.size()));
      Client client = clients.get(random.nextInt(clients.size()));
      switch (random.nextInt(24)) {
        case 0 -> {
          if (groups < 4) {
            cluster.addGroup(++groups);
          }
        }
        case 1 -> cluster.delaysNanos.put(group(), random.nextLong(1, 25) * MILLI);
        case 2, 3 -> pages.add(list());
        case 4 -> client.connect(random.nextBoolean());
        case 5 -> {
          client.ready = !client.ready;
          client.watch.resume();
        }
        case 6 -> clients.add(new Client().connect(random.nextBoolean()));
        case 7, 8, 9 -> beginMove(key, group());
        case 10, 11, 12, 13, 14, 15 -> continueMove();
        default -> write(key);
      }
    }

    private int group() {
      return 1 + random.nextInt(groups);
    }

    private void beginMove(String key, int target) {
      int source = cluster.ownerOf(key);
      if (source != target
          && moves.stream()
              .noneMatch(
                  move -> move.key.equals(key) || move.source == source || move.target == target)) {
        List<Runnable> steps = new ArrayList<>(cluster.steps(key, target));
        if (random.nextBoolean()) {
          Collections.swap(steps, 2, 3);
        }
        moves.add(new Move(key, source, target, new ArrayDeque<>(steps)));
      }
    }

    private void continueMove() {
      if (!moves.isEmpty()) {
        moves.get(random.nextInt(moves.size())).steps.remove().run();
        moves.removeIf(move -> move.steps.isEmpty());
      }
    }

    private void checkAnswers() {
      for (CompletableFuture<KvAnswer> write : writes) {
        assertThat(write.getNow(null)).as("seed %d", seed).isInstanceOf(KvAnswer.Written.class);
      }
      for (CompletableFuture<KvAnswer> page : pages) {
        assertThat(page.getNow(null))
            .as("seed %d", seed)
            .isInstanceOfSatisfying(
                KvAnswer.Keys.class,
                listed ->
                    assertThat(listed.keys().stream().map(key -> key.name().toStringUtf8()))
                        .as("seed %d", seed)
                        .isEqualTo(KEYS));
      }
    }

    private void checkWatches() {
      for (int i = 0; i < clients.size(); i++) {
        Client client = clients.get(i);
        assertThat(client.missed).as("seed %d, client %d", seed, i).isZero();
        for (String key : KEYS) {
          List<Long> seen = client.of(key);
          long count = counts.getOrDefault(key, 0L);
          // Later clients begin somewhere, and see everything from there on.
          assertThat(seen)
              .as("seed %d, client %d, %s", seed, i, key)
              .isEqualTo(from(i < 2 ? 1 : count - seen.size() + 1, count));
        }
      }
    }
  }

  @Test
  void aLongFreezeCostsNoRetriesAndOpensNoBreaker() {
    cluster.addGroup(2);
    incrementAndWait("k0");
    List<Runnable> steps = cluster.steps("k0", 2);
    steps.getFirst().run();
    List<CompletableFuture<KvAnswer>> tooLate = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      tooLate.add(increment("k0"));
    }
    tooLate.add(
        lists.page(new KvRequest.Scan(RANGE, 9, false), new CallOptions(MILLI << 11, null)));
    pass(3_000);
    CompletableFuture<KvAnswer> inTime = increment("k0");
    pass(3_000);
    assertThat(cluster.router.groups())
        .noneMatch(group -> cluster.router.liveness().of(group.id()).isBreakerOpen());
    steps.subList(1, steps.size()).forEach(Runnable::run);
    pass(500);

    assertThat(((KvAnswer.Written) inTime.join()).result().getNumber()).isEqualTo(2);
    assertThat(tooLate)
        .extracting(answer -> (KvAnswer.Failed) answer.join())
        .allMatch(failed -> failed.code() == KvAnswer.FailureCode.SLOT_MOVING)
        .allMatch(failed -> failed.outcome() == KvAnswer.OutcomeCode.NOT_APPLIED);
  }

  private CompletableFuture<Progress> deleteStep(Progress before) {
    return new RangeDelete(
            cluster.router,
            lists,
            () -> 0,
            (_, _) -> {
              throw new AssertionError("nobody watches, so no step is throttled");
            })
        .step(before, 2, CallOptions.DEFAULT);
  }

  @Test
  void aDeleteByPrefixCountsEachKeyOnceWhileSlotsMoveAndAnswersGetLost() {
    cluster.addGroup(2);
    KEYS.forEach(this::incrementAndWait);
    cluster.lossRate = 0.5;
    Progress progress = Progress.start(RANGE);
    for (int i = 0; !progress.isDone(); i++) {
      CompletableFuture<Progress> step = deleteStep(progress);
      // Each step races with the migration of one of its keys, at a slightly later point than the
      // previous step.
      pass(2L * i + 1);
      for (Runnable next : cluster.steps(KEYS.get(2 * i), 2)) {
        next.run();
        pass(3);
      }
      pass(2_000);
      progress = step.getNow(null);
    }
    CompletableFuture<KvAnswer> left = list();
    pass(100);
    assertThat(progress).isEqualTo(new Progress(KEYS.size(), null));
    assertThat(((KvAnswer.Keys) left.join()).keys()).isEmpty();
  }

  @Test
  void aDeleteByPrefixThatStopsMidwayDoesNotClaimToHaveHadNoEffect() {
    KEYS.forEach(this::incrementAndWait);
    CompletableFuture<Progress> first = deleteStep(Progress.start(RANGE));
    pass(100);
    cluster.down.add(1);
    CompletableFuture<Progress> second = deleteStep(first.join());
    pass(6_000);
    assertThat(second.join().failure().outcome()).isEqualTo(KvAnswer.OutcomeCode.UNKNOWN);
    assertThat(second.join().failure().message()).contains("at least 2 keys were deleted");
  }

  @Test
  void aNewWatchDoesNotBeginBeforeAMoveInOneGroupAndAfterItInTheOther() {
    cluster.addGroup(2);
    pass(10);
    cluster.router.warmUp();
    pass(100);
    cluster.delaysNanos.put(2, 300 * MILLI);
    Client client = new Client().connect(true);
    pass(10);
    cluster.delaysNanos.clear();
    incrementAndWait("k0");
    cluster.move("k0", 2);
    incrementAndWait("k0");
    pass(300);
    incrementAndWait("k0");
    assertThat(client.of("k0")).containsExactly(3L);
    assertThat(client.missed).isZero();
  }

  @Test
  void aWatchOutlivesAGroupThatItHasReadToTheEnd() {
    Client client = new Client().connect(true);
    pass(100);
    cluster.addGroup(2);
    for (int owner : List.of(2, 1)) {
      incrementAndWait("k0");
      cluster.move("k0", owner);
    }
    pass(100);
    client.disconnect();
    cluster.removeGroup(2);
    incrementAndWait("k0");
    client.connect(false);
    Client later = new Client().connect(true);
    pass(100);
    incrementAndWait("k0");
    later.connect(false);
    incrementAndWait("k0");

    assertThat(client.of("k0")).isEqualTo(from(1, 5));
    assertThat(later.of("k0")).isEqualTo(from(4, 5));
    assertThat(client.missed + later.missed).isZero();
  }

  @Test
  void aGroupThatCameAndWentUnreadIsMissed() {
    Client client = new Client().connect(true);
    pass(100);
    client.disconnect();
    cluster.addGroup(2);
    cluster.move("k0", 2);
    incrementAndWait("k0");
    cluster.move("k0", 1);
    cluster.removeGroup(2);
    incrementAndWait("k0");
    client.connect(true);
    pass(100);
    incrementAndWait("k0");

    assertThat(client.missed).isEqualTo(1);
    assertThat(client.of("k0")).containsExactly(3L);
  }

  @Test
  void aPositionAheadOfTheLogIsMissed() {
    for (boolean atBalancer : List.of(true, false)) {
      Client client = new Client();
      client.last = WatchPosition.parse("1:50000");
      client.connect(atBalancer);
      pass(100);
      incrementAndWait("k0");
      assertThat(client.missed).isEqualTo(1);
      assertThat(client.of("k0")).hasSize(1);
    }
  }

  @Test
  void aPositionOfRelease01ThatLacksAFounderBeginsThereNow() {
    cluster.addGroup(2);
    incrementAndWait("k0");
    Client client = new Client();
    client.last = WatchPosition.parse("2:1");
    client.connect(true);
    pass(100);
    incrementAndWait("k0");
    assertThat(client.of("k0")).containsExactly(2L);
    assertThat(client.missed).isZero();
  }

  @Test
  void aNewWatchDoesNotWaitForAGroupThatIsNotFoundedYet() {
    cluster.down.add(2);
    cluster.addGroup(2);
    pass(100);
    List<Client> clients = List.of(new Client().connect(true), new Client().connect(false));
    var position = direct.queryPositions(CallOptions.DEFAULT, false).result();
    pass(900);
    assertThat(clients).allMatch(client -> client.last.isPresent());
    assertThat(position.getNow(null).answers()).containsOnlyKeys(1, 2);
    incrementAndWait("k0");
    pass(20_000);

    cluster.down.clear();
    cluster.move("k0", 2);
    pass(20_000);
    incrementAndWait("k0");
    for (Client client : clients) {
      assertThat(client.of("k0")).containsExactly(1L, 2L);
      assertThat(client.missed).isZero();
    }
  }

  @Test
  void aNewWatchDeliversWhileAnotherGroupIsDown() {
    cluster.addGroup(2);
    cluster.move("k1", 2);
    pass(100);
    cluster.down.add(2);
    Client stays = new Client().connect(true);
    Client reconnects = new Client().connect(true);
    pass(100);
    incrementAndWait("k0");
    pass(1_000);
    assertThat(stays.of("k0")).containsExactly(1L);
    reconnects.disconnect();

    cluster.down.clear();
    pass(1_000);
    incrementAndWait("k1");
    reconnects.connect(true);
    pass(100);
    assertThat(stays.of("k1")).containsExactly(1L);
    assertThat(stays.missed).isZero();
    assertThat(reconnects.missed).isEqualTo(1);
  }
}
