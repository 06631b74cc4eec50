package dev.flotilla.client.routing.cache;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.LiveLayout;
import dev.flotilla.client.routing.ManualTime;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.slot.KeyHash;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Leadership;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Voter;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.JournalRecord;
import dev.flotilla.proto.kv.v1.ReadJournal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Roll calls whose nodes answer when a test says so. Node 1 leads all groups at first. */
final class RollScene implements LiveLayout, NodeConnections {
  static final long TERM = 5;
  static final String WAITS = "waits";
  static final String MISSED = "missed";

  /** A roll call that has no answer yet. */
  record Call(int node, int group, ByteString request, Consumer<Reply> onReply) {
    ReadJournal cursor() {
      try {
        return ReadJournal.parseFrom(request);
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }
  }

  static final class Read extends Lookup {
    /** The values read, or {@code WAITS} or {@code MISSED}. */
    String result = WAITS;

    Read(String... keys) {
      super(Stream.of(keys).map(ByteString::copyFromUtf8).toList(), true);
    }

    @Override
    protected void onFound() {
      result =
          IntStream.range(0, keys.size())
              .mapToObj(i -> record(i).isPresent() ? record(i).value().toStringUtf8() : "absent")
              .collect(Collectors.joining(" "));
    }

    @Override
    protected void onFallback() {
      result = MISSED;
    }
  }

  final ManualTime time = new ManualTime();
  final List<Call> open = new ArrayList<>();
  final Map<String, JournalRecord> records = new HashMap<>();

  /** The round trips that the connections report. */
  final Map<Integer, Duration> roundTrips = new HashMap<>();

  /** The nodes that respond automatically after their round-trip time. */
  final Set<Integer> answering = new HashSet<>();

  /** How often each node was asked. */
  final Map<Integer, Integer> counts = new HashMap<>();

  GroupView.Leader leader = new GroupView.Leader(1, TERM);
  Leadership leadership = Leadership.newBuilder().addAllVoters(voters(1, 2, 3)).build();
  long journal = 1;
  long groupMillis = 1_000;
  final RollCalls calls =
      new RollCalls(
          this,
          group -> leader,
          new Liveness(time::nanoTime),
          this,
          new RouterEnvironment(time, time, new Random(1)),
          1 << 20,
          CacheEvents.NONE);

  private final List<String> changes = new ArrayList<>();
  private Layout layout = layout(slot -> 1);

  /** Returns voters in which node n has the incarnation 100 + n. */
  static List<Voter> voters(int... nodes) {
    return IntStream.of(nodes)
        .mapToObj(node -> Voter.newBuilder().setNode(node).setIncarnation(100 + node).build())
        .toList();
  }

  private static Layout layout(IntUnaryOperator owners) {
    SlotTable slots =
        SlotTable.ofOwners(IntStream.range(0, Slots.COUNT).map(owners).boxed().toList(), 1);
    List<GroupView> groups =
        Stream.of(1, 2).map(id -> new GroupView(id, "g" + id, GroupKind.KV, List.of())).toList();
    return new Layout("", slots, groups);
  }

  void assign(IntUnaryOperator owners) {
    layout = layout(owners);
  }

  void write(String key, String value) {
    write(key, value, 0);
  }

  void write(String key, String value, long expiresAtMillis) {
    changes.add(key);
    records.put(
        key,
        JournalRecord.newBuilder()
            .setState(JournalRecord.State.STATE_PRESENT)
            .setValue(ByteString.copyFromUtf8(value))
            .setChangeRevision(changes.size())
            .setExpiresAtMillis(expiresAtMillis)
            .build());
  }

  void pass(long millis) {
    time.pass(Duration.ofMillis(millis));
  }

  Read read(String... keys) {
    Read read = new Read(keys);
    if (!calls.read(read)) {
      read.onFallback();
    }
    pass(0);
    return read;
  }

  /** Reads the keys while all nodes respond immediately. */
  String get(String... keys) {
    Read read = read(keys);
    answerAll();
    return read.result;
  }

  String getStale(String key, long notBeforeNanos) {
    Read read = new Read(key);
    if (calls.readStale(read, notBeforeNanos)) {
      read.onFound();
    } else {
      read.onFallback();
    }
    return read.result;
  }

  List<Integer> asked() {
    return open.stream().map(Call::node).toList();
  }

  Call take(int node) {
    assertThat(asked()).contains(node);
    return open.remove(asked().indexOf(node));
  }

  void deliver(Call call, Reply.Builder reply) {
    call.onReply.accept(reply.build());
    pass(0);
  }

  void answer(int node) {
    Call call = take(node);
    deliver(call, replyTo(call));
  }

  private void answerAfter(Call call, long nanos) {
    Reply reply = replyTo(call).build();
    time.after(nanos, () -> call.onReply.accept(reply));
  }

  void answerAll() {
    while (!open.isEmpty()) {
      answer(open.get(0).node);
    }
  }

  void refuse(int node) {
    deliver(
        take(node),
        Reply.newBuilder()
            .setOutcome(Outcome.OUTCOME_NOT_APPLIED)
            .setError(ErrorCode.ERROR_CODE_UNAVAILABLE));
  }

  /** What a healthy node would answer now. */
  Reply.Builder replyTo(Call call) {
    Reply.Builder reply =
        Reply.newBuilder()
            .setOutcome(Outcome.OUTCOME_APPLIED)
            .setTerm(leader.term())
            .setIncarnation(100 + call.node);
    if (call.request.isEmpty()) {
      return reply;
    }
    ReadJournal cursor = call.cursor();
    JournalPage.Builder page =
        JournalPage.newBuilder()
            .setJournal(journal)
            .setPosition(changes.size())
            .setContinues(cursor.getJournal() == journal);
    for (long at = cursor.getPosition(); page.getContinues() && at < changes.size(); at++) {
      page.addChangedHashes(KeyHash.of(ByteString.copyFromUtf8(changes.get((int) at))));
      page.addChangedRevisions(at + 1);
    }
    JournalRecord absent =
        JournalRecord.newBuilder().setState(JournalRecord.State.STATE_ABSENT).build();
    cursor
        .getKeysList()
        .forEach(it -> page.addRecords(records.getOrDefault(it.toStringUtf8(), absent)));
    return reply
        .setLeadership(leadership)
        .setGroupMillis(groupMillis)
        .setResult(page.build().toByteString());
  }

  @Override
  public Layout layout() {
    return layout;
  }

  @Override
  public RouterEnvironment.Cancellable onChange(Consumer<Layout> listener) {
    throw new UnsupportedOperationException();
  }

  @Override
  public NodeChannel to(int node) {
    return new NodeChannel() {
      @Override
      public void command(
          int group,
          ByteString command,
          @Nullable BackgroundKind background,
          int millis,
          Consumer<Reply> onReply) {
        throw new UnsupportedOperationException();
      }

      @Override
      public void query(
          int group,
          ByteString query,
          ReadConsistency consistency,
          long minIndex,
          @Nullable BackgroundKind background,
          int timeoutMillis,
          Consumer<Reply> onReply) {
        assertThat(consistency).isEqualTo(ReadConsistency.READ_CONSISTENCY_ROLL_CALL);
        Call call = new Call(node, group, query, onReply);
        counts.merge(node, 1, Integer::sum);
        if (answering.contains(node)) {
          time.after(roundTripNanos() / 2, () -> answerAfter(call, roundTripNanos() / 2));
        } else {
          open.add(call);
        }
      }

      @Override
      public long roundTripNanos() {
        return roundTrips.getOrDefault(node, Duration.ZERO).toNanos();
      }
    };
  }

  @Override
  public void close() {}
}
