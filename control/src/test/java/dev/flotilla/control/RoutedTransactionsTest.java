package dev.flotilla.control;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.coordinator.Coordinator;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Whole transactions, from routers to the real state machines of three groups, in virtual time. */
class RoutedTransactionsTest {
  private static final SlotTable SLOTS =
      SlotTable.ofOwners(
          IntStream.range(0, Slots.COUNT).mapToObj(slot -> 1 + slot * 3 / Slots.COUNT).toList(), 1);

  /** The account n is in the group n % 3 + 1. */
  private static final List<ByteString> ACCOUNTS =
      IntStream.range(0, 10).mapToObj(RoutedTransactionsTest::account).toList();

  private final FakeCluster time = new FakeCluster(1, 3);
  private final RouterEnvironment environment = time.environment();
  private final Random random = new Random(7);
  private final List<KvStateMachine> groups = List.of(open(1), open(2), open(3));
  private final Router router = router();
  private int attempts;

  private static ByteString account(int number) {
    return IntStream.range(0, 100)
        .mapToObj(i -> ByteString.copyFromUtf8("account/" + number + "/" + i))
        .filter(key -> SLOTS.groupOf(Slots.of(key)) == number % 3 + 1)
        .findFirst()
        .orElseThrow();
  }

  private KvStateMachine open(int id) {
    KvStateMachine group =
        new KvStateMachine(
            new InMemoryEngine(new SimulatedDisk(), "state"), new KvOptions(1, SLOTS.ranges(id)));
    apply(group, group.wake().orElseThrow().command(), false);
    return group;
  }

  private byte[] apply(KvStateMachine group, byte[] command, boolean fromClient) {
    CommittedEntry entry =
        new CommittedEntry(
            group.applied().index() + 1, 1, 1 + time.millis(), fromClient, List.of(command));
    return group.apply(List.of(entry)).getFirst().getFirst();
  }

  private Router router() {
    List<GroupView.Member> members = List.of(new GroupView.Member(1, "127.0.0.1:7001"));
    List<GroupView> views =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> new GroupView(id, "g" + id, GroupKind.KV, members))
            .toList();
    RouterEvents counter =
        new RouterEvents() {
          @Override
          public void attemptBegun() {
            attempts++;
          }
        };
    return new Router(
        new Layout("", SLOTS, views),
        new Node(),
        environment,
        RouterOptions.defaults(),
        counter,
        Coordinator::new);
  }

  /** A command takes one to two milliseconds, and a query a fifth of that. */
  private final class Node implements NodeConnections, NodeConnections.NodeChannel {
    @Override
    public void command(
        int group,
        ByteString body,
        @Nullable BackgroundKind background,
        int timeoutMillis,
        Consumer<Reply> onReply) {
      serve(1_000_000, () -> apply(groups.get(group - 1), body.toByteArray(), true), onReply);
    }

    @Override
    public void query(
        int group,
        ByteString body,
        ReadConsistency consistency,
        long minIndex,
        @Nullable BackgroundKind background,
        int timeoutMillis,
        Consumer<Reply> onReply) {
      serve(200_000, () -> groups.get(group - 1).query(body.toByteArray(), time.millis()), onReply);
    }

    private void serve(long nanos, Supplier<byte[]> execute, Consumer<Reply> onReply) {
      Reply.Builder reply = Reply.newBuilder().setOutcome(Outcome.OUTCOME_APPLIED).setTerm(1);
      long executedAfter = nanos / 2 + random.nextLong(nanos);
      RouterEnvironment.Timer timer = environment.timer();
      timer.after(executedAfter, () -> reply.setResult(ByteString.copyFrom(execute.get())));
      timer.after(executedAfter + nanos / 2, () -> onReply.accept(reply.build()));
    }

    @Override
    public NodeChannel to(int node) {
      return this;
    }

    @Override
    public void setAddresses(Map<Integer, String> addresses) {}

    @Override
    public void close() {}
  }

  /**
   * No lock resolver runs in this test, so the routers must have removed all locks and decisions.
   */
  @AfterEach
  void nothingIsLeft() {
    time.pass(Duration.ofSeconds(1));
    for (KvStateMachine group : groups) {
      assertThat(group.stats().lockedKeys()).isZero();
      assertThat(group.stats().decisions()).isZero();
    }
  }

  private static Command add(int account, long delta, long min) {
    Add.Builder add = Add.newBuilder().setKey(ACCOUNTS.get(account)).setDelta(delta).setMin(min);
    return Command.newBuilder().setAdd(add).build();
  }

  private static Command get(int account) {
    return Command.newBuilder().setRead(Read.newBuilder().setKey(ACCOUNTS.get(account))).build();
  }

  private static Command put(int account, int bytes) {
    Put.Builder put = Put.newBuilder().setKey(ACCOUNTS.get(account));
    return Command.newBuilder().setPut(put.setValue(ByteString.copyFrom(new byte[bytes]))).build();
  }

  private static KvRequest.Txn txn(Command... ops) {
    return new KvRequest.Txn(List.of(ops));
  }

  private static KvRequest.Txn readAll() {
    return new KvRequest.Txn(IntStream.range(0, 10).mapToObj(account -> get(account)).toList());
  }

  private KvAnswer run(Router through, KvRequest request, CallOptions options) {
    CompletableFuture<KvAnswer> answer = through.execute(request, options);
    time.pass(Duration.ofSeconds(5));
    assertThat(answer).isCompleted();
    return answer.join();
  }

  private KvAnswer run(KvRequest request) {
    return run(router, request, CallOptions.DEFAULT);
  }

  private static List<Long> balances(KvAnswer snapshot) {
    assertThat(snapshot).isInstanceOf(KvAnswer.Committed.class);
    return ((KvAnswer.Committed) snapshot)
        .results().stream()
            .map(read -> read.hasValue() ? Long.parseLong(read.getValue().toStringUtf8()) : 0)
            .toList();
  }

  @Test
  void aTransferTakesEffectAsAWholeOrNotAtAll() {
    run(txn(add(1, 10, 0)));
    KvAnswer refused = run(txn(add(0, 11, 0), add(2, 1, 0), add(1, -11, 0)));
    KvAnswer done = run(txn(add(0, 4, 0), add(1, -4, 0), get(1), get(2)));

    assertThat(((KvAnswer.OpFailed) refused).op()).isEqualTo(2);
    assertThat(((KvAnswer.OpFailed) refused).cause()).isInstanceOf(KvAnswer.OutOfBounds.class);
    KvAnswer.Committed results = (KvAnswer.Committed) done;
    assertThat(((KvAnswer.Found) results.answer(2, get(1))).value().toStringUtf8()).isEqualTo("6");
    assertThat(results.answer(3, get(2))).isInstanceOf(KvAnswer.Absent.class);
    assertThat(balances(run(readAll()))).startsWith(4L, 6L, 0L);
  }

  @Test
  void aNumberTakesEffectOnceThroughAnyRouterAndFitsNoOtherTransaction() {
    run(txn(add(1, 10, 0)));
    CallOptions numbered = new CallOptions(0, CallerIdentity.of("caller", 1, 0));
    KvRequest.Txn takeAll = txn(add(0, 10, 0), add(1, -10, 0));
    CompletableFuture<KvAnswer> first = router.execute(takeAll, numbered);
    KvAnswer rival = run(router(), takeAll, numbered);
    KvAnswer late = run(router(), takeAll, numbered);
    KvAnswer other = run(router, txn(add(0, 10, 0), add(1, 5, 0)), numbered);

    assertThat(first.join())
        .isInstanceOf(KvAnswer.Committed.class)
        .isEqualTo(rival)
        .isEqualTo(late);
    assertThat(((KvAnswer.Failed) other).code()).isEqualTo(FailureCode.BAD_REQUEST);
    assertThat(balances(run(readAll()))).startsWith(10L, 0L);
  }

  @Test
  void onlyASnapshotReturnsLargeValues() {
    run(txn(put(0, 10_000), put(1, 10_000), put(2, 100_000)));

    KvAnswer.OpFailed refused = (KvAnswer.OpFailed) run(txn(add(3, 1, 0), get(0), get(1)));
    assertThat(refused.op()).isEqualTo(2);
    assertThat(((KvAnswer.Failed) refused.cause()).code()).isEqualTo(FailureCode.TOO_LARGE);
    assertThat(balances(run(txn(get(3))))).containsExactly(0L);
    KvRequest.Txn small = readAll().withMaxValueBytes(KvRequest.SMALL_RESPONSE_BYTES);
    assertThat(small.needsHigherLimit(run(small))).isTrue();
    assertThat(((KvAnswer.Committed) run(readAll())).results().get(2).getValue()).hasSize(100_000);
  }

  /** Sends one request after another until the time is over. */
  private void keepSending(
      Router through, Supplier<KvRequest> requests, long untilMillis, List<KvAnswer> answers) {
    if (time.millis() < untilMillis) {
      var unused =
          through
              .execute(requests.get(), CallOptions.DEFAULT)
              .thenAccept(answer -> {
                answers.add(answer);
                keepSending(through, requests, untilMillis, answers);
              });
    }
  }

  private KvRequest transfer() {
    int from = random.nextInt(10);
    int to = (from + 1 + random.nextInt(9)) % 10;
    return txn(add(from, -1, Long.MIN_VALUE), add(to, 1, Long.MIN_VALUE));
  }

  /**
   * Runs transfers for {@code millis} and returns how many completed in that time. Those still in
   * flight must succeed too.
   */
  private int transfers(int clients, List<Router> routers, long millis) {
    List<KvAnswer> answers = new ArrayList<>();
    for (int client = 0; client < clients; client++) {
      Router through = routers.get(client % routers.size());
      keepSending(through, this::transfer, time.millis() + millis, answers);
    }
    time.pass(Duration.ofMillis(millis));
    int inTime = answers.size();
    time.pass(Duration.ofSeconds(5));
    assertThat(answers).hasSize(inTime + clients).allMatch(KvAnswer.Committed.class::isInstance);
    return inTime;
  }

  @Test
  void manyClientsOnHotAccountsAreNoSlowerThanOne() {
    int ofOne = transfers(1, List.of(router), 200);
    int ofMany = transfers(64, List.of(router), 200);

    assertThat(attempts).as("none has met a lock").isEqualTo(ofOne + 1 + ofMany + 64);
    assertThat(ofMany).isGreaterThan(ofOne);
    int ofTwoRouters = transfers(64, List.of(router, router()), 200);
    assertThat(ofTwoRouters).isGreaterThanOrEqualTo(ofOne);
  }

  @Test
  void snapshotsAndPlainRequestsGetThroughTransfersAndSeeTheRightTotal() {
    List<KvAnswer> snapshots = new ArrayList<>();
    List<KvAnswer> plain = new ArrayList<>();
    Router reader = router();
    keepSending(reader, RoutedTransactionsTest::readAll, 200, snapshots);
    keepSending(router, RoutedTransactionsTest::readAll, 200, snapshots);
    keepSending(reader, () -> new KvRequest.Write(add(0, 0, Long.MIN_VALUE)), 200, plain);
    transfers(16, List.of(router), 200);

    assertThat(plain).hasSizeGreaterThan(10).allMatch(KvAnswer.Written.class::isInstance);
    assertThat(snapshots)
        .hasSizeGreaterThan(2)
        .extracting(snapshot -> balances(snapshot).stream().mapToLong(Long::longValue).sum())
        .containsOnly(0L);
  }
}
