package dev.flotilla.balancer.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment.Cancellable;
import dev.flotilla.client.routing.RouterEnvironment.Timer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.control.cluster.ClusterAdmin;
import dev.flotilla.control.cluster.ClusterEvent;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.cluster.ClusterView.State;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.MembershipStatus;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests {@link ClusterWatch} with a manual timer: scheduled polls run only in {@link #tick}. */
final class ClusterWatchTest {
  private final Nodes nodes = new Nodes();
  private final List<String> audited = new ArrayList<>();
  private final List<Long> pauses = new ArrayList<>();
  private long nowMillis = 5_000;
  private final List<Runnable> due = new ArrayList<>();
  private final Timer timer =
      (delayNanos, task) -> {
        due.add(task);
        pauses.add(delayNanos);
        return (Cancellable) () -> due.remove(task);
      };
  private final ClusterWatch watch =
      new ClusterWatch(
          new OneGroup(),
          new ClusterMonitor(nodes, () -> nowMillis, Duration.ofSeconds(1), false),
          timer,
          () -> nowMillis,
          () -> () -> Traffic.NONE,
          event -> audited.add(event.text()));

  private void tick() {
    List<Runnable> now = List.copyOf(due);
    due.clear();
    now.forEach(Runnable::run);
  }

  private static ClusterWatch.Update next(ClusterWatch.Watcher watcher)
      throws InterruptedException {
    return watcher.next().orElseThrow();
  }

  private static List<String> texts(ClusterWatch.Update update) {
    return update.items().stream().map(item -> item.event().text()).toList();
  }

  @Test
  void nodesArePolledLessOftenWithoutWatchers() throws InterruptedException {
    watch.start();
    assertThat(nodes.asked).isEqualTo(3);
    try (ClusterWatch.Watcher watcher = watch.watch(0).orElseThrow()) {
      assertThat(next(watcher).snapshot()).isNotNull();
      assertThat(nodes.asked).isEqualTo(6);
      tick();
      assertThat(nodes.asked).as("the look that was due before is skipped").isEqualTo(9);
    }
    tick();
    assertThat(pauses)
        .containsExactly(
            ClusterWatch.IDLE_INTERVAL_NANOS,
            ClusterWatch.INTERVAL_NANOS,
            ClusterWatch.INTERVAL_NANOS,
            ClusterWatch.IDLE_INTERVAL_NANOS);
  }

  /** The readiness probe shows this diagnosis without a token. */
  @Test
  void theSharedDiagnosisNamesNoQuota() {
    watch.setQuotaSource(() -> List.of(full("acme/"), full("other/")));
    watch.start();

    assertThat(watch.diagnosis().orElseThrow().findings())
        .map(finding -> finding.text())
        .contains(
            "a quota on keys that you may not read: it is full, and refuses writes that add bytes; delete keys, or raise it")
        .noneMatch(text -> text.contains("acme"));
  }

  @Test
  void aUserSeesTheQuotasOnKeysThatItMayReadOrOnAllThatItMayWrite() {
    List<String> prefixes = List.of("", "ap", "app/", "app/tenant/", "app0", "apple", "b");
    watch.setQuotaSource(() -> prefixes.stream().map(ClusterWatchTest::full).toList());
    AccessRules rules = new AccessRules(TestAccess.table());
    Function<String, List<QuotaStatus>> shown =
        user -> watch.quotas(rules.permissions(rules.identify(user).orElseThrow())).shown();

    assertThat(shown.apply("reader"))
        .map(QuotaStatus::prefix)
        .containsExactly("", "ap", "app/", "app/tenant/");
    assertThat(shown.apply("writer")).map(QuotaStatus::prefix).containsExactly("", "ap", "app/");
    assertThat(shown.apply("operator")).isEmpty();
    assertThat(shown.apply("admin")).hasSameSizeAs(prefixes);
  }

  private static QuotaStatus full(String prefix) {
    return new QuotaStatus(prefix, 1, false, 2, 1, 0, 0, true, false, List.of(), false, 0, 0);
  }

  @Test
  void theWaitForTheFirstLeadersIsNoOutage() {
    assertThat(pastAfterAStartOf(2))
        .isNotEmpty()
        .allMatch(sample -> sample.unavailable().isEmpty());
  }

  @Test
  void aLongWaitForTheFirstLeadersIsAnOutage() {
    assertThat(pastAfterAStartOf(20).getFirst().unavailable()).containsExactly("g1");
  }

  private List<StatusSample> pastAfterAStartOf(int steps) {
    nodes.silent.putAll(Map.of(1, true, 2, true));
    watch.start();
    for (int step = 1; step <= steps; step++) {
      nowMillis += StatusHistory.STEP_MILLIS;
      if (step == steps) {
        nodes.silent.clear();
      }
      tick();
    }
    try (ClusterWatch.Watcher watcher = watch.watch(0).orElseThrow()) {
      return watcher.initialHistory();
    }
  }

  @Test
  void aLateWatcherGetsTheRecentHistoryAndTheTimeOfAQuorumLoss() throws InterruptedException {
    watch.start();
    for (int step = 1; step <= 400; step++) {
      nowMillis += StatusHistory.STEP_MILLIS;
      if (step == 390) {
        nodes.silent.putAll(Map.of(1, true, 2, true));
      }
      tick();
    }
    long lostMillis = 5_000 + 390 * StatusHistory.STEP_MILLIS;
    try (ClusterWatch.Watcher watcher = watch.watch(0).orElseThrow()) {
      assertThat(watcher.initialHistory()).hasSize(StatusHistory.MAX_SAMPLES);
      assertThat(watcher.initialHistory())
          .allSatisfy(sample ->
              assertThat(sample.unavailable())
                  .isEqualTo(sample.atMillis() < lostMillis ? List.of() : List.of("g1")));
      assertThat(next(watcher).items())
          .filteredOn(item -> item.event().kind() == ClusterEvent.Kind.QUORUM_LOST)
          .singleElement()
          .satisfies(item -> assertThat(item.event().atMillis()).isEqualTo(lostMillis));
    }
    assertThat(audited)
        .containsExactly(
            "n1 does not answer",
            "n2 does not answer",
            "g1 takes no writes: 1 of 3 voters answers");
    assertThat(watch.diagnosis().orElseThrow().findings().getFirst().text())
        .isEqualTo("g1: 1 of 3 voters answers; resume or end the process of n1 or n2");
  }

  @Test
  void aLateWatcherGetsTheNodesEarlierEventsOnce() throws InterruptedException {
    nodes.publish(1, 10, EventKind.EVENT_KIND_CAMPAIGN, "n1 asks for votes");
    nodes.publish(1, 20, EventKind.EVENT_KIND_LEADER, "n1 leads g1");
    nodes.publish(2, 15, EventKind.EVENT_KIND_FOLLOWER, "n2 follows n1");
    try (ClusterWatch.Watcher watcher = watch.watch(0).orElseThrow()) {
      assertThat(texts(next(watcher))).containsExactly("n1 asks for votes", "n1 leads g1");
      tick();
      assertThat(next(watcher).items()).isEmpty();
    }
  }

  @Test
  void anUnreachableNodeALostLeaderAndTheirRecoveryProduceEvents() throws InterruptedException {
    try (ClusterWatch.Watcher watcher = watch.watch(0).orElseThrow()) {
      next(watcher);
      nodes.silent.put(1, true);
      tick();
      ClusterWatch.Update lost = next(watcher);
      assertThat(texts(lost))
          .containsExactlyInAnyOrder("n1 does not answer", "g1 has no leader that answers");
      assertThat(lost.snapshot()).isNotNull();
      assertThat(lost.snapshot().cluster().groups().getFirst().members().getFirst().state())
          .isEqualTo(State.UNREACHABLE);
      nodes.silent.clear();
      tick();
      assertThat(texts(next(watcher)))
          .containsExactly("n1 answers again", "g1 takes writes again, after 0 s");
    }
  }

  @Test
  void aFirstAnswerAndAFirstLeaderEndNoOutage() throws InterruptedException {
    nodes.silent.put(1, true);
    try (ClusterWatch.Watcher watcher = watch.watch(0).orElseThrow()) {
      next(watcher);
      nodes.silent.clear();
      tick();
      ClusterWatch.Update started = next(watcher);
      assertThat(started.snapshot().cluster().groups().getFirst().acceptsWrites()).isTrue();
      assertThat(texts(started)).isEmpty();
    }
  }

  @Test
  void aSlowWatcherSkipsSnapshotsButMissesNoEvent() throws InterruptedException {
    try (ClusterWatch.Watcher watcher = watch.watch(0).orElseThrow()) {
      tick();
      watch.publishEvent(
          ClusterEvent.Kind.CHAOS, ClusterEvent.Severity.WARN, null, "n2", "n2 was killed");
      tick();
      watch.publishEvent(
          ClusterEvent.Kind.CHAOS, ClusterEvent.Severity.WARN, null, "n2", "n2 starts again");
      ClusterWatch.Update all = next(watcher);
      assertThat(texts(all)).containsExactly("n2 was killed", "n2 starts again");
      assertThat(all.snapshot()).isNotNull();
    }
  }

  @Test
  void theNumberOfWatchersIsLimited() {
    List<ClusterWatch.Watcher> watchers =
        IntStream.range(0, ClusterWatch.MAX_WATCHERS)
            .mapToObj(i -> watch.watch(0).orElseThrow())
            .toList();
    assertThat(watch.watch(0)).isEmpty();
    watchers.getFirst().close();
    assertThat(watch.watch(0)).isPresent();
  }

  @Test
  void closingEndsEveryWait() throws InterruptedException {
    ClusterWatch.Watcher watcher = watch.watch(0).orElseThrow();
    watch.close();
    assertThat(watcher.next()).isEmpty();
    assertThat(watch.watch(0)).isEmpty();
  }

  /** Three nodes; the first leads. */
  private static final class Nodes implements ClusterAdmin {
    final Map<Integer, Boolean> silent = new HashMap<>();
    private final Map<Integer, List<NodeEvent>> events = new HashMap<>();
    int asked;

    void publish(int node, long number, EventKind kind, String text) {
      events
          .computeIfAbsent(node, id -> new ArrayList<>())
          .add(
              NodeEvent.newBuilder()
                  .setNumber(number)
                  .setAtMillis(number)
                  .setKind(kind)
                  .setGroup(1)
                  .setGroupName("g1")
                  .setText(text)
                  .build());
    }

    @Override
    public CompletableFuture<NodeAnswer> status(
        String address, StatusRequest request, Deadline deadline) {
      int node = Integer.parseInt(address.substring("a:".length()));
      asked++;
      if (silent.getOrDefault(node, false)) {
        return CompletableFuture.completedFuture(NodeAnswer.Unreachable.TIMED_OUT);
      }
      NodeStatus.Builder status =
          NodeStatus.newBuilder()
              .setNode(node)
              .addReplicas(
                  ReplicaStatus.newBuilder()
                      .setGroup(1)
                      .setTerm(2)
                      .setAppliedIndex(1)
                      .setMembershipStatus(MembershipStatus.MEMBERSHIP_STATUS_MEMBER)
                      .setRole(node == 1 ? Role.ROLE_LEADER : Role.ROLE_FOLLOWER));
      events.getOrDefault(node, List.of()).stream()
          .filter(event -> event.getNumber() > request.getEventsAfter())
          .forEach(status::addEvents);
      return CompletableFuture.completedFuture(new NodeAnswer.Answered(status.build()));
    }

    @Override
    public CompletableFuture<Optional<TransferLeadershipReply>> transferLeadership(
        String address, TransferLeadershipRequest request, Deadline deadline) {
      return CompletableFuture.completedFuture(Optional.empty());
    }

    @Override
    public CompletableFuture<Optional<ChangeMembersProgress>> changeMembers(
        String address,
        ChangeMembersRequest request,
        Deadline deadline,
        Consumer<ChangeMembersProgress> onStep) {
      throw new UnsupportedOperationException("a balancer changes no members");
    }

    @Override
    public void retainOnly(Collection<String> addresses) {}
  }

  /** A router that knows one group. */
  private static final class OneGroup implements KvService {
    @Override
    public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
      throw new UnsupportedOperationException("nobody reads or writes here");
    }

    @Override
    public List<GroupView> groups() {
      return List.of(
          new GroupView(
              1,
              "g1",
              GroupKind.KV,
              null,
              2,
              16_384,
              IntStream.rangeClosed(1, 3)
                  .mapToObj(node -> new GroupView.Member(node, "a:" + node))
                  .toList()));
    }

    @Override
    public Layout layout() {
      return new Layout("test", Ring.table(List.of(new RingGroup(1, "g1", 1)), 1), groups());
    }
  }
}
