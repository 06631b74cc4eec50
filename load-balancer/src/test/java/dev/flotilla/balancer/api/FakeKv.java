package dev.flotilla.balancer.api;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Touch;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A map-backed {@code KvService} that responds immediately, with optional injected failures. */
final class FakeKv implements KvService {
  private static final long TERM = 7;

  private record Entry(ByteString value, long revision, long ttlMillis) {}

  private final int groupCount;
  private final SlotTable slots;
  private final Map<ByteString, Entry> entries =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  private final Set<Integer> leaderless = new HashSet<>();
  private boolean hasEtcd;
  private long revision;
  private int silentGroup;
  private long overloadNanos;
  private @Nullable FailureCode failure;
  private Predicate<KvRequest> failing = _ -> true;
  private Predicate<KvRequest> throwing = _ -> false;
  private OutcomeCode failureOutcome = OutcomeCode.NOT_APPLIED;
  private @Nullable CompletableFuture<KvAnswer> held;
  CallOptions lastOptions = CallOptions.DEFAULT;

  /** Learns of the requests that {@link #hold} blocks. */
  Liveness liveness = new Liveness(() -> 0);

  final List<CallOptions.CallerIdentity> identities = new ArrayList<>();
  final List<Integer> startedTogether = new ArrayList<>();
  volatile Runnable onExecute = () -> {};
  List<KvRequest> seen = new ArrayList<>();

  FakeKv(int groupCount) {
    this.groupCount = groupCount;
    List<RingGroup> ring = new ArrayList<>();
    for (int id = 1; id <= groupCount; id++) {
      ring.add(new RingGroup(id, "g" + id, 1));
    }
    this.slots = Ring.table(ring, 3);
  }

  /** Makes all subsequent requests fail with this code and outcome. */
  synchronized void failWith(FailureCode code, OutcomeCode outcome) {
    failWhere(_ -> true, code, outcome);
  }

  /** Makes subsequent requests of this kind fail with this code and outcome. */
  synchronized void failWith(CommandOperation kind, FailureCode code, OutcomeCode outcome) {
    failWhere(request -> request.op() == Op.of(kind), code, outcome);
  }

  /** Makes requests of this kind throw, as a bug would. */
  synchronized void throwOn(CommandOperation kind) {
    throwing = request -> request.op() == Op.of(kind);
  }

  private void failWhere(Predicate<KvRequest> which, FailureCode code, OutcomeCode outcome) {
    failing = which;
    failure = code;
    failureOutcome = outcome;
  }

  /** Blocks all subsequent requests until the returned future is completed. */
  synchronized CompletableFuture<KvAnswer> hold() {
    held = new CompletableFuture<>();
    return held;
  }

  /** Never answers the subsequent requests for one group's keys. */
  synchronized void holdGroup(int group) {
    silentGroup = group;
  }

  /** Makes all subsequent requests report that a full node has refused them for so long. */
  synchronized void refuseAsOverloadedAfter(long nanos) {
    failWith(FailureCode.OVERLOADED, OutcomeCode.NOT_APPLIED);
    overloadNanos = nanos;
  }

  /** Returns the sequence number of the last request for a group's key. */
  synchronized long lastSeqIn(int group) {
    int last = seen.size() - 1;
    while (group(((KvRequest.SingleKey) seen.get(last)).key()) != group) {
      last--;
    }
    return identities.get(last).seq();
  }

  /** Adds an MVCC group named etcd to the layout. */
  FakeKv withEtcd() {
    hasEtcd = true;
    return this;
  }

  synchronized void loseLeader(int group) {
    leaderless.add(group);
  }

  synchronized void answerAgain() {
    failure = null;
  }

  synchronized void reset() {
    entries.clear();
    leaderless.clear();
    failure = null;
    throwing = _ -> false;
    held = null;
    silentGroup = 0;
    overloadNanos = 0;
    onExecute = () -> {};
    seen.clear();
    startedTogether.clear();
    identities.clear();
    lastOptions = CallOptions.DEFAULT;
  }

  @Override
  public synchronized List<CompletableFuture<KvAnswer>> executeAll(
      List<? extends KvRequest> requests, CallOptions options) {
    startedTogether.add(requests.size());
    return KvService.super.executeAll(requests, options);
  }

  @Override
  public synchronized CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    onExecute.run();
    lastOptions = options;
    identities.add(options.identity());
    seen.add(request);
    if (throwing.test(request)) {
      throw new IllegalStateException("it was asked to throw");
    }
    if (held != null && request instanceof KvRequest.SingleKey single) {
      var wait = liveness.of(group(single.key())).await(request.isWrite());
      return held.whenComplete((_, _) -> wait.recordAnswer());
    }
    if (held != null) {
      return held;
    }
    if (request instanceof KvRequest.SingleKey single && group(single.key()) == silentGroup) {
      return new CompletableFuture<>();
    }
    if (overloadNanos > 0) {
      options.retryPolicy().onWait(LatencyPhase.QUEUED, 1, 0, overloadNanos);
    }
    if (failure != null && failing.test(request)) {
      return CompletableFuture.completedFuture(
          new KvAnswer.Failed(2, TERM, failure, failureOutcome, "it was asked to fail"));
    }
    if (request instanceof KvRequest.Read get && leaderless.contains(group(get.key()))) {
      return CompletableFuture.completedFuture(
          new KvAnswer.Failed(
              group(get.key()),
              TERM,
              KvAnswer.FailureCode.NO_LEADER,
              KvAnswer.OutcomeCode.NOT_APPLIED,
              "no leader"));
    }
    return CompletableFuture.completedFuture(answer(request));
  }

  private KvAnswer answer(KvRequest request) {
    return switch (request) {
      case KvRequest.Txn txn -> transact(txn);
      case KvRequest.Write write -> write(write);
      case KvRequest.Read get -> {
        Entry entry = entries.get(get.key());
        yield entry == null
            ? new KvAnswer.Absent(group(get.key()), TERM)
            : new KvAnswer.Found(
                group(get.key()),
                TERM,
                entry.revision(),
                entry.value().size() > get.maxValueBytes() ? ByteString.EMPTY : entry.value(),
                entry.value().size(),
                entry.ttlMillis() == 0 ? 0 : 1_000 + entry.ttlMillis(),
                1_000);
      }
      case KvRequest.Scan scan -> scan(scan);
      case KvRequest.Pinning _, KvRequest.PinnedRead _, KvRequest.RevisionRaise _ ->
          new KvAnswer.Committed(1, TERM, List.of());
      case KvRequest.Count _, KvRequest.ExpiredFieldKeys _ ->
          throw new AssertionError("only the Redis port sends this");
      case KvRequest.Sizes sizes -> sums(sizes.step());
      case KvRequest.WriteProbe probe -> new KvAnswer.Written(probe.group(), TERM, 0, false);
    };
  }

  /** Gives each step's keys to a real state machine, which owns every slot. */
  private KvAnswer sums(SizeStep step) {
    KvOptions all = new KvOptions(1, List.of(new SlotRange(0, Slots.COUNT)));
    try (KvStateMachine machine =
        new KvStateMachine(new InMemoryEngine(new SimulatedDisk(), "state"), all)) {
      List<byte[]> puts = new ArrayList<>();
      entries.forEach((key, entry) -> {
        Put.Builder put =
            Put.newBuilder().setKey(key).setValue(entry.value()).setTtlMillis(entry.ttlMillis());
        puts.add(Command.newBuilder().setPut(put).build().toByteArray());
      });
      byte[] genesis = machine.wake().orElseThrow().command();
      machine.apply(
          List.of(
              new CommittedEntry(1, 1, 1, false, List.of(genesis)),
              new CommittedEntry(2, 1, 1, true, puts)));
      byte[] result = machine.query(Query.newBuilder().setSizes(step).build().toByteArray(), 1);
      return new KvAnswer.KeySizes(1, TERM, QueryResult.parseFrom(result).getSizes());
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private KvAnswer transact(KvRequest.Txn txn) {
    Map<ByteString, Entry> before = new HashMap<>(entries);
    List<CommandResult> results = new ArrayList<>();
    int valueBytes = 0;
    for (Command op : txn.ops()) {
      KvAnswer answer = inTransaction(op);
      CommandResult.Builder result = CommandResult.newBuilder().setStatus(Status.STATUS_OK);
      switch (answer) {
        case KvAnswer.Written written -> result.mergeFrom(written.result());
        case KvAnswer.WrittenWithValue old ->
            result.setRevision(old.revision()).setValue(old.value());
        case KvAnswer.Absent _ -> result.setStatus(Status.STATUS_NOT_FOUND);
        case KvAnswer.Found found ->
            result
                .setRevision(found.revision())
                .setChangeRevision(found.changeRevision())
                .setValue(found.value())
                .setExpiresInMillis(Math.max(0, found.expiresAtMillis() - found.clockMillis()));
        default -> {}
      }
      valueBytes += result.getValue().size();
      if (valueBytes > txn.maxValueBytes()) {
        answer =
            new KvAnswer.Failed(1, TERM, FailureCode.TOO_LARGE, OutcomeCode.NOT_APPLIED, "large");
      }
      if (answer.outcome() != OutcomeCode.APPLIED) {
        entries.clear();
        entries.putAll(before);
        return new KvAnswer.OpFailed(1, TERM, results.size(), answer);
      }
      results.add(result.build());
    }
    return new KvAnswer.Committed(1, TERM, results);
  }

  private KvAnswer inTransaction(Command op) {
    CommandOperation operation = CommandOperation.of(op);
    ByteString key = operation.key(op);
    Entry entry = entries.get(key);
    if (!holds(operation.condition(op), entry)) {
      return new KvAnswer.ConditionFailed(group(key), TERM, revisionOf(entry));
    }
    return switch (operation) {
      case CHECK -> new KvAnswer.Written(group(key), TERM, revisionOf(entry), entry != null);
      case READ ->
          answer(
              KvRequest.Read.ofValue(
                  key.toByteArray(), Integer.MAX_VALUE, KvRequest.Consistency.LINEARIZABLE));
      default -> write(new KvRequest.Write(op));
    };
  }

  private KvAnswer write(KvRequest.Write write) {
    ByteString key = write.key();
    return switch (write.operation()) {
      case PUT -> {
        Put put = write.message().getPut();
        Entry before = entries.get(key);
        if (!holds(put.getCondition(), before)) {
          yield new KvAnswer.ConditionFailed(group(key), TERM, revisionOf(before));
        }
        long ttlMillis =
            put.getKeepTtl() && before != null ? before.ttlMillis() : put.getTtlMillis();
        entries.put(key, new Entry(put.getValue(), ++revision, ttlMillis));
        yield new KvAnswer.Written(group(key), TERM, revision, before != null);
      }
      case DELETE -> {
        Delete delete = write.message().getDelete();
        Entry before = entries.get(key);
        if (!holds(delete.getCondition(), before)) {
          yield new KvAnswer.ConditionFailed(group(key), TERM, revisionOf(before));
        }
        entries.remove(key);
        if (delete.getReturnValue() && before != null) {
          revision++;
          yield returned(key, before);
        }
        yield new KvAnswer.Written(
            group(key), TERM, before == null ? 0 : ++revision, before != null);
      }
      case ADD -> {
        Add add = write.message().getAdd();
        Entry before = entries.get(key);
        long value = before == null ? 0 : Long.parseLong(before.value().toStringUtf8());
        long sum = value + add.getDelta();
        if (sum < add.getMin() || sum > add.getMax()) {
          yield new KvAnswer.OutOfBounds(group(key), TERM, revisionOf(before), value);
        }
        ByteString text = ByteString.copyFromUtf8(Long.toString(sum));
        long ttlMillis = before == null ? add.getTtlMillis() : before.ttlMillis();
        entries.put(key, new Entry(text, ++revision, ttlMillis));
        yield new KvAnswer.Written(group(key), TERM, revision, before != null, sum);
      }
      case TOUCH -> {
        Touch touch = write.message().getTouch();
        Entry before = entries.get(key);
        if (!holds(touch.getCondition(), before)) {
          yield new KvAnswer.ConditionFailed(group(key), TERM, revisionOf(before));
        }
        if (before == null) {
          yield new KvAnswer.Written(group(key), TERM, 0, false);
        }
        entries.put(key, new Entry(before.value(), before.revision(), touch.getTtlMillis()));
        yield touch.getReturnValue()
            ? returned(key, before)
            : new KvAnswer.Written(group(key), TERM, before.revision(), true);
      }
      default -> throw new AssertionError(write);
    };
  }

  private KvAnswer returned(ByteString key, Entry entry) {
    return new KvAnswer.WrittenWithValue(group(key), TERM, entry.revision(), entry.value());
  }

  private KvAnswer scan(KvRequest.Scan scan) {
    List<KvAnswer.Key> keys = new ArrayList<>();
    // Return fewer keys than requested, because a real scan may always end a page early.
    int most = scan.limit() > 1 ? scan.limit() - 1 : 1;
    for (Map.Entry<ByteString, Entry> stored : entries.entrySet()) {
      ByteString key = stored.getKey();
      if (scan.range().contains(key) && group(key) == scan.group()) {
        if (keys.size() == most) {
          return new KvAnswer.Keys(scan.group(), TERM, keys, key);
        }
        Entry entry = stored.getValue();
        ByteString value =
            scan.maxValueBytes() > 0 && entry.value().size() <= scan.maxValueBytes()
                ? entry.value()
                : null;
        keys.add(
            new KvAnswer.Key(
                key, entry.revision(), entry.value().size(), entry.ttlMillis(), value));
      }
    }
    return new KvAnswer.Keys(scan.group(), TERM, keys, null);
  }

  private static long revisionOf(@Nullable Entry entry) {
    return entry == null ? 0 : entry.revision();
  }

  private static boolean holds(Condition condition, @Nullable Entry entry) {
    return switch (condition.getTestCase()) {
      case TEST_NOT_SET -> true;
      case ABSENT -> entry == null;
      case PRESENT -> entry != null;
      case REVISION_IS -> entry != null && entry.revision() == condition.getRevisionIs();
      case CHANGE_REVISION_IS -> revisionOf(entry) == condition.getChangeRevisionIs();
    };
  }

  private int group(ByteString key) {
    return slots.groupOf(Slots.of(key));
  }

  @Override
  public synchronized List<GroupView> groups() {
    List<GroupView> views = new ArrayList<>();
    for (int id = 1; id <= groupCount; id++) {
      List<GroupView.Member> members = new ArrayList<>();
      for (int node = id * 3 - 2; node <= id * 3; node++) {
        members.add(new GroupView.Member(node, "127.0.0.1:" + (7000 + node)));
      }
      Leader leader = leaderless.contains(id) ? null : new Leader(id * 3 - 1, TERM);
      views.add(
          new GroupView(id, "g" + id, GroupKind.KV, leader, TERM, slots.slotCount(id), members));
    }
    if (hasEtcd) {
      views.add(
          new GroupView(
              9, "etcd", GroupKind.MVCC, List.of(new GroupView.Member(1, "127.0.0.1:7001"))));
    }
    return views;
  }

  @Override
  public Layout layout() {
    return new Layout("test", slots, groups());
  }
}
