package dev.flotilla.balancer.load;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Finding;
import dev.flotilla.control.load.LoadAggregator;
import dev.flotilla.control.load.LoadSources;
import dev.flotilla.control.load.SlowReport;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.proto.health.v1.HotSlotReport;
import dev.flotilla.proto.load.v1.NearlyFullLimit;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests load reports with two balancers and the load aggregators of two voters of the metadata
 * group.
 */
final class ClusterLoadTest {
  private final AtomicLong nanos = new AtomicLong();
  private final MemoryBoards boards = new MemoryBoards();

  private final KvService cluster =
      new NoGroups() {
        @Override
        public List<GroupView> groups() {
          List<GroupView.Member> members =
              List.of(new GroupView.Member(1, "n1"), new GroupView.Member(2, "n2"));
          return List.of(
              new GroupView(1, "g1", GroupKind.KV, members),
              new GroupView(9, GroupView.META, GroupKind.MVCC, members));
        }

        @Override
        public Layout layout() {
          return new Layout("test", slots, groups());
        }

        private final SlotTable slots = new NoGroups().slots();
      };

  private final LoneLoad one = new LoneLoad("one", cluster, boards, nanos);
  private final LoneLoad two = new LoneLoad("two", cluster, boards, nanos);

  @BeforeEach
  void startBoards() {
    startBoard("n1");
    startBoard("n2");
  }

  private void startBoard(String address) {
    boards.running.put(address, new LoadAggregator(nanos::get));
  }

  private void pass(int seconds, LoneLoad... running) {
    for (int i = 0; i < seconds; i++) {
      nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
      Stream.of(running).forEach(LoneLoad::endSecond);
    }
  }

  private static void send(LoneLoad balancer, int count, FakeOperation operation) {
    IntStream.range(0, count).forEach(_ -> balancer.load.onOperationEnd(operation));
  }

  private TopReport top() {
    return one.load.top(Permissions.ALL, 5).join();
  }

  private List<String> slowKeys(LoneLoad balancer) {
    return balancer.load.fetchSlowLog(Permissions.ALL, 1_000).join().entries().stream()
        .map(entry -> entry.keys().getFirst().key())
        .toList();
  }

  @Test
  void operationsOverOneSecondAreCountedEvenIfNoPercentileShowsThem() {
    Supplier<RecentLoad> meter = one.load.recentLoadSupplier();
    for (int second = 0; second < 4; second++) {
      send(one, 5_000, new FakeOperation("fast"));
      send(one, 1, new FakeOperation("borderline").taking(1_000, LatencyPhase.READING));
      send(two, 2, new FakeOperation("slow").taking(1_001, LatencyPhase.READING));
      var _ = meter.get();
      pass(1, one, two);
    }

    assertThat(meter.get().slowRate()).isEqualTo(2);
    assertThat(RecentLoad.NONE.slowRate()).isZero();
  }

  @Test
  void aKeyThatIsHotOnlyAtBothBalancersTogetherIsNamedByEither() {
    Supplier<RecentLoad> meter = one.load.recentLoadSupplier();
    for (int second = 0; second < 4; second++) {
      send(one, 60, new FakeOperation("hot"));
      send(two, 70, new FakeOperation("hot"));
      send(two, 10, new FakeOperation("other"));
      var _ = meter.get();
      pass(1, one, two);
    }

    assertThat(top().findings())
        .containsExactly("The key hot is hot: it is in 93 % of all operations, 130 a second.");
    assertThat(two.load.top(Permissions.ALL, 5).join().keysByCalls())
        .isEqualTo(top().keysByCalls());
    assertThat(top().sources()).isEqualTo(new LoadSources(List.of("one", "two"), List.of(), ""));
    assertThat(meter.get().ofGroup(1).calls()).isEqualTo(140);
    assertThat(boards.running.get("n2").hotSlots())
        .extracting(HotSlotReport::getSlot)
        .containsExactly(Slots.of(ByteString.copyFromUtf8("hot")));
  }

  @Test
  void aSilentBalancerIsMissedForAWhileAndOneThatHasStoppedIsNot() {
    LoneLoad three = new LoneLoad("three", cluster, boards, nanos);
    send(two, 100, new FakeOperation("a"));
    pass(1, one, two, three);
    three.load.close();

    pass(5, one);
    assertThat(top().total().calls()).isZero();
    assertThat(top().sources().missing()).containsExactly("two");
    assertThat(top().sources().warning()).contains("two is missing");

    pass(600, one);
    assertThat(top().sources()).isEqualTo(new LoadSources(List.of("one"), List.of(), ""));
  }

  @Test
  void aRemovedBalancerIsNotMissed() {
    LoneLoad first = new LoneLoad("db1:8080", cluster, boards, nanos);
    pass(
        1,
        first,
        new LoneLoad("db2:8080", cluster, boards, nanos),
        new LoneLoad("db3:8080", cluster, boards, nanos));
    pass(5, first);
    Supplier<LoadSources> sources = () -> first.load.top(Permissions.ALL, 5).join().sources();

    first.load.setRoster(() -> roster("db1", "db2", "db3"));
    assertThat(sources.get().missing()).containsExactly("db2:8080", "db3:8080");
    first.load.setRoster(() -> roster("db1", "db2"));
    assertThat(sources.get().missing()).containsExactly("db2:8080");
    first.load.setRoster(() -> roster("db1"));
    assertThat(sources.get().warning()).isEmpty();
  }

  private static BalancerRoster roster(String... machines) {
    SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>();
    for (String machine : machines) {
      BalancerRecord record = BalancerRecord.newBuilder().setMachine(machine).build();
      entries.put(
          BalancerRoster.PREFIX + "balancers/" + machine,
          new MetaCopy.Entry(record.toByteString(), 1));
    }
    return new BalancerRoster(new MetaCopy(1, entries));
  }

  @Test
  void oneBoardIsEnoughAndWithoutAnyTheReportSaysSo() {
    send(one, 1, new FakeOperation("a"));
    send(two, 2, new FakeOperation("a"));
    pass(1, one, two);

    boards.running.remove("n1");
    assertThat(top().total().calls()).isEqualTo(3);

    boards.running.remove("n2");
    assertThat(top().total().calls()).isEqualTo(1);
    assertThat(top().sources().warning()).contains("no node of meta has answered");
  }

  private static void refuse(LoneLoad balancer, String limit, String command, String key) {
    balancer.load.limitExceeded(
        limit, command, ByteString.copyFrom(key, StandardCharsets.ISO_8859_1), "ERR no");
  }

  private List<String> warnings(Permissions reader) {
    Diagnosis diagnosis =
        ClusterView.EMPTY.withRefusals(one.load.limitRefusals(reader)).diagnosis();
    assertThat(diagnosis.isServing()).isTrue();
    return diagnosis.findings().stream().map(Finding::text).toList();
  }

  @Test
  void nearlyFullLimitReachesOtherBalancersUntilItsReportsEnd() {
    LimitMonitor limits = new LimitMonitor(new SimpleMeterRegistry()).named("b2");
    limits.add("waiting", LimitMonitor.Kind.HELD, () -> LimitUse.of(9, 10));
    two.load.monitor(limits);

    pass(6, two, one);
    assertThat(one.load.nearlyFull())
        .extracting(NearlyFullLimit::getBalancer)
        .containsExactly("b2");
    assertThat(two.load.nearlyFull()).isEqualTo(one.load.nearlyFull());

    pass(5, one);
    assertThat(one.load.nearlyFull()).isEmpty();

    boards.running.clear();
    pass(1, two);
    assertThat(two.load.nearlyFull()).hasSize(1);
  }

  @Test
  void aRefusalIsShownForTenMinutesEvenIfItsBalancerStops() {
    refuse(two, "memory", "eval", "jobs");
    pass(300, two, one);
    two.load.close();
    pass(299, one);
    assertThat(warnings(Permissions.ALL))
        .containsExactly(
            "the Redis port: EVAL on the key \"jobs\" exceeded a limit at two in the last 10 minutes"
                + " (ERR no); give the balancers more memory, with -Xmx in FLOTILLA_JAVA_OPTS");

    pass(1, one);
    assertThat(warnings(Permissions.ALL)).isEmpty();
  }

  @Test
  void aRefusedKeyIsEscapedShortenedAndHiddenFromOtherReaders() {
    refuse(one, "key_size", "del", "\377\033\"{a|b}" + "x".repeat(100_000));

    assertThat(one.load.limitRefusals(Permissions.ALL).getFirst().getSerializedSize())
        .isLessThan(1_000);
    assertThat(warnings(Permissions.ALL).getFirst())
        .contains("\"\\xff\\x1b\\\"{a|b}xx", "x\"... exceeded");
    assertThat(warnings(Permissions.NONE).getFirst())
        .contains("DEL on a key that you may not read", "use a shorter key")
        .doesNotContain("xx", "ERR");
  }

  @Test
  void refusalsAreBoundedAndRepeatsOfOneCommandHideNoOther() {
    for (int i = 0; i < 20; i++) {
      refuse(one, "other", "command" + i, "");
      pass(1, two, one);
    }
    IntStream.range(0, 1_000).forEach(i -> refuse(two, "value_size", "set", "k" + i));
    pass(1, two, one);

    assertThat(warnings(Permissions.ALL))
        .hasSize(8)
        .anyMatch(text -> text.contains("COMMAND19 exceeded"))
        .anyMatch(text -> text.contains("SET on the key \"k999\""));
  }

  @Test
  void boardsThatWereRestartedGetTheOlderSlowEntriesAgain() {
    send(two, 1, new FakeOperation("old").taking(100, LatencyPhase.LOCK));
    send(two, 1, new FakeOperation("fast").taking(99, LatencyPhase.LOCK));
    pass(1, one, two);
    startBoards();
    send(two, 1, new FakeOperation("new").taking(100, LatencyPhase.LOCK));

    pass(2, one, two);
    send(one, 1, new FakeOperation("own").taking(100, LatencyPhase.LOCK));

    assertThat(slowKeys(one)).containsExactly("own", "new", "old");
  }

  @Test
  void aBalancerThatHasNotHeardOfAResetBringsNoEntryBack() {
    send(two, 1, new FakeOperation("old").taking(100, LatencyPhase.LOCK));
    pass(1, one, two);

    one.load.slowLogSettings().reset().join();
    assertThat(slowKeys(one)).isEmpty();
    startBoards();
    pass(3, one, two);

    assertThat(slowKeys(one)).isEmpty();
  }

  @Test
  void theCommandsBehindASlowScriptDoNotPushItOut() {
    FakeOperation script = new FakeOperation("jobs").taking(900, LatencyPhase.COMPUTING);
    script.script = "abc";
    send(one, 1, script);
    send(one, 5_000, new FakeOperation("jobs").taking(800, LatencyPhase.QUEUED));

    SlowReport slow = one.load.fetchSlowLog(Permissions.ALL, 1_000).join();

    assertThat(slow.entries().getLast().explanation())
        .isEqualTo("It spent 100 % running its script.");
    assertThat(slow.kept()).isEqualTo(1 + SlowLog.MAX_PER_CAUSE_AND_SECOND);
    assertThat(one.load.slowLog.total(LatencyPhase.QUEUED)).isEqualTo(5_000);
  }

  private static FakeOperation committed(String key, int port, long endMillis) {
    FakeOperation operation = new FakeOperation(key).taking(200, LatencyPhase.COMMITTING);
    operation.connection = "10.0.0.1:" + port;
    operation.endNanos = TimeUnit.MILLISECONDS.toNanos(endMillis);
    return operation;
  }

  @Test
  void aPipelineTakesOneEntryASecondAndHidesNoScriptAndNoOtherConnection() {
    for (int millis = 0; millis < 1_500; millis += 100) {
      send(one, 200, committed("piped" + millis, 1, millis));
    }
    FakeOperation script = committed("script", 1, 1_400);
    script.script = "abc";
    send(one, 1, script);
    send(one, 1, committed("other", 2, 1_400));

    assertThat(slowKeys(one)).containsExactly("other", "script", "piped1000", "piped0");
    assertThat(one.load.slowLog.total(LatencyPhase.COMMITTING)).isEqualTo(3_002);
  }

  @Test
  void commandsThatWaitForEachOthersRepliesAreAllKept() {
    send(one, 1, committed("first", 1, 200));
    send(one, 1, committed("second", 1, 400));

    assertThat(slowKeys(one)).containsExactly("second", "first");
  }

  @Test
  void aLargeValueASlowScriptAndAFailingGroupStandOut() {
    FakeOperation large = new FakeOperation("large");
    large.bytes = 1 << 20;
    FakeOperation script = new FakeOperation("jobs").taking(900, LatencyPhase.COMPUTING);
    script.script = "abc";
    FakeOperation failed = new FakeOperation("lost");
    failed.outcome = OperationOutcome.FAILED;
    send(one, 10, large);
    send(two, 1, script);
    send(two, 39, failed);
    IntStream.range(0, 50).forEach(i -> send(one, 1, new FakeOperation("key" + i)));
    pass(1, one, two);

    assertThat(top().findings())
        .containsExactly(
            "39 % of the operations on g1 have failed, and it has no leader.",
            "The key large is large: at 1,024 KiB a call, it makes 100 % of all bytes.",
            "The script abc is slow: a call takes 900 ms on average.",
            "The key jobs is slow: a call takes 900 ms on average.");
  }
}
