package dev.flotilla.client.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.ring.Tables;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.ManualTime;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.FakeNodes;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.call.RouterInternals;
import dev.flotilla.client.routing.call.RouterScene;
import dev.flotilla.client.routing.call.TxnPath;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.LockedKey;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A fixture with a router and three fake groups . The test supplies every response. Node n leads
 * group n.
 */
abstract class TxnScene {
  private static final SlotTable FIRST_TABLE = Tables.of(1, 1, 2, 3);

  /** Keys of the groups 1, 2 and 3. */
  static final String X = keyIn(1, "x");

  static final String Y = keyIn(2, "y");
  static final String Z = keyIn(3, "z");

  /** Further keys of the groups 1 and 2, in other slots. */
  static final String X2 = keyIn(1, "xx");

  static final String Y2 = keyIn(2, "yy");

  static final long OLDER = 1;
  static final long YOUNGER = 1L << 40;

  final ManualTime time = new ManualTime();

  /** What the groups have received and the test has not taken yet. */
  final List<Step> received = new ArrayList<>();

  final List<String> events = new ArrayList<>();
  long roundTripMillis;
  Router router = router(RouterOptions.defaults());

  /** A request that waits for its answer. */
  record Step(int group, Command command, Query query, Consumer<Reply> onReply) {
    String name() {
      return command.getOpCase() == Command.OpCase.OP_NOT_SET
          ? "query"
          : CommandOperation.of(command).label();
    }

    void answer(MessageLite.Builder result) {
      onReply.accept(
          Reply.newBuilder()
              .setOutcome(Outcome.OUTCOME_APPLIED)
              .setTerm(1)
              .setResult(result.build().toByteString())
              .build());
    }

    /** Simulates a broken connection, which leaves the request's outcome unknown. */
    void lose() {
      onReply.accept(FakeNodes.unknown(ErrorCode.ERROR_CODE_UNAVAILABLE));
    }
  }

  Router router(RouterOptions options) {
    List<GroupView> groups =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id ->
                new GroupView(
                    id,
                    "g" + id,
                    GroupKind.KV,
                    List.of(new GroupView.Member(id, RouterScene.address(id)))))
            .toList();
    Router created =
        new Router(
            new Layout("", FIRST_TABLE, groups),
            new Groups(),
            new RouterEnvironment(time, time, new Random(42)),
            options,
            new Events(),
            Coordinator::new);
    groups.forEach(group -> RouterInternals.teachLeader(created, group.id(), group.id()));
    pass(1); // so that every ballot is above OLDER
    return created;
  }

  private final class Events implements RouterEvents {
    @Override
    public void attemptQueued() {
      events.add("queued");
    }

    @Override
    public void attemptBegun() {
      events.add("attempt");
    }

    @Override
    public void retried(int group, RetryReason reason) {
      events.add(reason.text());
    }

    @Override
    public void transactionEnded(TxnPath path, KvAnswer answer) {
      events.add(path.text() + " " + answer.outcome().text());
    }
  }

  private final class Groups implements NodeConnections, NodeConnections.NodeChannel {
    @Override
    public NodeChannel to(int node) {
      return this;
    }

    @Override
    public void command(
        int group,
        ByteString body,
        @Nullable BackgroundKind background,
        int timeoutMillis,
        Consumer<Reply> onReply) {
      try {
        received.add(new Step(group, Command.parseFrom(body), Query.getDefaultInstance(), onReply));
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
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
      try {
        Step step = new Step(group, Command.getDefaultInstance(), Query.parseFrom(body), onReply);
        if (step.query().getGet().getKey().toStringUtf8().equals("?")) {
          time.after(0, () -> step.answer(ok())); // a leader discovery probe
        } else {
          received.add(step);
        }
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public long roundTripNanos() {
      return Duration.ofMillis(roundTripMillis).toNanos();
    }

    @Override
    public void setAddresses(Map<Integer, String> addresses) {}

    @Override
    public void close() {}
  }

  // ---- test actions ----

  CompletableFuture<KvAnswer> txn(Command... ops) {
    return router.execute(new KvRequest.Txn(List.of(ops)), CallOptions.DEFAULT);
  }

  void pass(long millis) {
    time.pass(Duration.ofMillis(millis));
  }

  /**
   * Removes and returns the oldest such request to the group, advancing time by up to 300 ms until
   * one arrives.
   */
  Step take(String name, int group) {
    for (int waited = 0; waited < 300; waited++) {
      for (Step step : received) {
        if (step.group() == group && step.name().equals(name)) {
          received.remove(step);
          return step;
        }
      }
      pass(1);
    }
    throw new AssertionError("no " + name + " to group " + group + " among " + sent());
  }

  /** The requests that have not been taken, as in {@code prepare 2}. */
  List<String> sent() {
    return received.stream().map(step -> step.name() + " " + step.group()).toList();
  }

  /** Answers every request in the same way until the call has ended. */
  void answerUntilDone(CompletableFuture<?> call, Consumer<Step> answer) {
    for (int millis = 0; !call.isDone(); millis++) {
      assertThat(millis).as("milliseconds until the answer").isLessThanOrEqualTo(5_001);
      while (!received.isEmpty()) {
        answer.accept(received.removeFirst());
      }
      pass(1);
    }
  }

  void move(String key, int group) {
    List<Integer> owners = new ArrayList<>(router.slots().owners());
    owners.set(slot(key), group);
    router.learn(SlotTable.ofOwners(owners, router.slots().epoch() + 1));
  }

  // ---- messages ----

  static String keyIn(int group, String prefix) {
    return IntStream.range(0, 100)
        .mapToObj(i -> prefix + i)
        .filter(key -> FIRST_TABLE.groupOf(slot(key)) == group)
        .findFirst()
        .orElseThrow();
  }

  static int slot(String key) {
    return Slots.of(bytes(key));
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static Command add(String key) {
    return Command.newBuilder().setAdd(Add.newBuilder().setKey(bytes(key)).setDelta(1)).build();
  }

  static Command get(String key) {
    return Command.newBuilder().setRead(Read.newBuilder().setKey(bytes(key))).build();
  }

  static SlotLock lock(String key, long number) {
    return SlotLock.newBuilder().setSlot(slot(key)).setNumber(number).build();
  }

  static CommandResult.Builder status(Status status) {
    return CommandResult.newBuilder().setStatus(status);
  }

  /** Returns a successful result whose operations returned these numbers. */
  static CommandResult.Builder ok(long... numbers) {
    CommandResult.Builder result = status(Status.STATUS_OK);
    LongStream.of(numbers).forEach(n -> result.addResults(status(Status.STATUS_OK).setNumber(n)));
    return result;
  }

  static LockedKey lockedKey(String key, long ballot, long number) {
    return LockedKey.newBuilder()
        .setKey(bytes(key))
        .setAttempt(Attempt.newBuilder().setBallot(ballot).setRandom(7))
        .setLock(lock(key, number))
        .build();
  }

  static CommandResult.Builder lockedBy(String key, long ballot) {
    return status(Status.STATUS_SLOT_MOVING).setLocked(lockedKey(key, ballot, 1));
  }

  static List<Long> numbers(CompletableFuture<KvAnswer> answer) {
    assertThat(answer.getNow(null)).isInstanceOf(KvAnswer.Committed.class);
    return ((KvAnswer.Committed) answer.join())
        .results().stream().map(CommandResult::getNumber).toList();
  }

  static KvAnswer.OpFailed opFailed(CompletableFuture<KvAnswer> answer) {
    assertThat(answer.getNow(null)).isInstanceOf(KvAnswer.OpFailed.class);
    return (KvAnswer.OpFailed) answer.join();
  }

  /** Returns the failure's code and outcome, such as {@code KEY_LOCKED not_applied}. */
  static String failure(CompletableFuture<KvAnswer> answer) {
    KvAnswer.Failed failed = RouterScene.failed(answer);
    return failed.code() + " " + failed.outcome().text();
  }
}
