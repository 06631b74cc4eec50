package dev.flotilla.client.exchange;

import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.TraceParent;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.client.routing.request.Op;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.exchange.v1.Answer;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.exchange.v1.Describe;
import dev.flotilla.proto.exchange.v1.ExchangeHeader;
import dev.flotilla.proto.exchange.v1.WatchKeys;
import dev.flotilla.proto.kv.v1.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes a client's requests through balancers, batching the calls in one queue per group. A read
 * returns the whole value, and a scan returns the keys of all groups. {@link #fetchLayout} must
 * succeed before any other method is called. Thread-safe.
 */
public final class BalancerService implements KvService, MvccService {
  // The ids of the special queues. A group's queue uses the group's id, which is positive.
  private static final int ALL_GROUPS = 0;
  private static final int LONG_POLLS = -1;
  private static final int LAYOUT_REQUESTS = -2;

  /**
   * A transaction's queue id is this value minus the group id of its first key. Transactions have
   * separate queues because they may wait for other groups and for locks.
   */
  private static final int TRANSACTIONS = -3;

  private final Balancers balancers;
  private final TaskLoop loop;

  private final RouterEvents events;

  /** The cluster and user that the client expects, which the balancer verifies per exchange. */
  private final AtomicReference<ExchangeHeader> header =
      new AtomicReference<>(ExchangeHeader.getDefaultInstance());

  /** The queues by id. Confined to the event loop. */
  private final Map<Integer, CallQueue> queues = new HashMap<>();

  /** The layout may be stale, because it only selects queues and names the groups. */
  private volatile @Nullable Layout layout;

  public BalancerService(Balancers balancers, TaskLoop loop, RouterEvents events) {
    this.balancers = balancers;
    this.loop = loop;
    this.events = events;
  }

  /** Fetches the layout and the authenticated user's name. Completes with the failure, if any. */
  public CompletableFuture<Optional<KvAnswer.Failed>> fetchLayout(CallOptions options) {
    Call.Builder describe = Call.newBuilder().setDescribe(Describe.getDefaultInstance());
    return send(LAYOUT_REQUESTS, describe, /* isWrite= */ false, options)
        .thenApply(answer -> {
          if (!answer.hasDescription()) {
            return Optional.of(AnswerFormat.decodeFailure(answer, /* isWrite= */ false));
          }
          Layout described = Layout.of(answer.getDescription().getLayout());
          layout = described;
          header.set(
              ExchangeHeader.newBuilder()
                  .setClusterId(described.clusterId())
                  .setUser(answer.getDescription().getUser())
                  .build());
          return Optional.empty();
        });
  }

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
    if (request instanceof KvRequest.WriteProbe probe) {
      return probe(probe.group(), options);
    }
    int queue = ALL_GROUPS;
    if (request instanceof KvRequest.SingleKey keyRequest) {
      queue = slots().groupOf(Slots.of(keyRequest.key()));
    } else if (request instanceof KvRequest.Txn txn && !txn.ops().isEmpty()) {
      KvAnswer refused = txn.validate();
      if (refused != null) {
        return CompletableFuture.completedFuture(refused);
      }
      Command first = txn.ops().getFirst();
      queue = TRANSACTIONS - slots().groupOf(Slots.of(CommandOperation.of(first).key(first)));
    }
    boolean isWrite = request.isWrite();
    return recordLatency(
        request.op(),
        send(queue, CallFormat.encode(request), isWrite, options),
        answer -> AnswerFormat.decodeKv(answer, isWrite));
  }

  /**
   * Tests a group's availability. Balancers allow a write probe only to users with the monitoring
   * privilege. This method therefore sends a small linearizable read, which also needs a quorum,
   * and reports success as an empty write result.
   */
  private CompletableFuture<KvAnswer> probe(int group, CallOptions options) {
    return execute(
            new MvccRequest.Read(
                group,
                HistoryReader.REVISION_RANGE_QUERY,
                Consistency.LINEARIZABLE,
                0,
                /* large= */ false),
            options)
        .thenApply(answer ->
            answer instanceof KvAnswer.Failed failed
                ? failed
                : new KvAnswer.Written(group, answer.term(), 0, /* existed= */ false));
  }

  @Override
  public CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions options) {
    boolean isWrite = request instanceof MvccRequest.Execute;
    // A read with a minimum log index waits until the replica has applied that index.
    boolean isLongPoll = request instanceof MvccRequest.Read read && read.minIndex() > 0;
    Op query = isLongPoll ? Op.MVCC_WATCH : Op.MVCC_QUERY;
    return recordLatency(
        isWrite ? Op.MVCC_COMMAND : query,
        send(
            isLongPoll ? LONG_POLLS : request.group(),
            CallFormat.encode(request),
            isWrite,
            options),
        answer -> AnswerFormat.decodeKeyspace(answer, isWrite));
  }

  private <A extends GroupAnswer> CompletableFuture<A> recordLatency(
      Op op, CompletableFuture<Answer> sent, Function<Answer, A> decode) {
    long startNanos = loop.nanoTime();
    return sent.thenApply(answer -> {
      A decoded = decode.apply(answer);
      events.finished(op, decoded, loop.nanoTime() - startNanos);
      return decoded;
    });
  }

  /** Queries the position at which a watch on these keys would start now. */
  public <T> CompletableFuture<T> currentWatchPosition(
      KeyInterval keys,
      boolean afterLocks,
      CallOptions options,
      Function<WatchPosition, T> found,
      Function<KvAnswer.Failed, T> failed) {
    return send(
            ALL_GROUPS,
            Call.newBuilder().setPosition(CallFormat.range(keys)).setAfterLocks(afterLocks),
            /* isWrite= */ false,
            options)
        .thenApply(answer ->
            WatchPosition.parse(answer.getUpdate().getPosition())
                .map(found)
                .orElseGet(
                    () -> failed.apply(AnswerFormat.decodeFailure(answer, /* isWrite= */ false))));
  }

  /** Has a delete by prefix authorised and audited. Completes with the rejection, if any. */
  public CompletableFuture<Optional<KvAnswer.Failed>> authorizeDeletion(
      KeyInterval prefix, CallOptions options) {
    Call.Builder call = Call.newBuilder().setBeginDeletion(CallFormat.range(prefix));
    return send(ALL_GROUPS, call, /* isWrite= */ false, options)
        .thenApply(answer ->
            answer.hasFailure()
                ? Optional.of(AnswerFormat.decodeFailure(answer, /* isWrite= */ false))
                : Optional.empty());
  }

  /** Starts a watch whose events may lack their values, and include changes of a key's expiry. */
  public RemoteWatch watchNames(
      KeyInterval keys, WatchPosition from, WatchPosition awaited, KeyWatch.Listener listener) {
    return watch(keys, from, awaited, /* namesOnly= */ true, listener);
  }

  /**
   * Starts a watch on sharded keys. On reaching {@code awaited}, unless that is null, the watch
   * immediately reports its progress to the listener.
   */
  public RemoteWatch watch(
      KeyInterval keys,
      WatchPosition from,
      @Nullable WatchPosition awaited,
      KeyWatch.Listener listener) {
    return watch(keys, from, awaited, /* namesOnly= */ false, listener);
  }

  /** Starts a watch with any of the options of the methods above. */
  public RemoteWatch watch(
      KeyInterval keys,
      WatchPosition from,
      @Nullable WatchPosition awaited,
      boolean namesOnly,
      KeyWatch.Listener listener) {
    // knowsTypes declares that this client handles Redis collections as well as strings.
    WatchKeys.Builder watch =
        WatchKeys.newBuilder()
            .setRange(CallFormat.range(keys))
            .setPosition(from.toString())
            .setAwaitedPosition(awaited == null ? "" : awaited.toString())
            .setNamesOnly(namesOnly)
            .setKnowsTypes(true);
    RemoteWatch remote = new RemoteWatch(balancers, loop.environment().timer(), listener);
    remote.start(
        header.get().toBuilder().clearUser().build(), Call.newBuilder().setWatch(watch).build());
    return remote;
  }

  private CompletableFuture<Answer> send(
      int queue, Call.Builder call, boolean isWrite, CallOptions options) {
    long deadlineNanos = loop.nanoTime() + options.timeoutNanos();
    TraceParent trace = options.retryPolicy().traceParent();
    if (trace != null) {
      call.setTraceparent(trace.parent()).setTracestate(trace.state());
    }
    PendingCall pending = new PendingCall(call.build(), isWrite, options.identity(), deadlineNanos);
    loop.execute(() -> queues.computeIfAbsent(queue, this::newQueue).add(pending));
    return pending.answer;
  }

  private CallQueue newQueue(int queue) {
    CallQueue.Mode mode = queue == LONG_POLLS ? CallQueue.Mode.LONG_POLLS : CallQueue.Mode.BATCHES;
    return new CallQueue(mode, balancers, header, loop, events);
  }

  @Override
  public boolean combinesWrites(CallOptions options) {
    return false; // the balancer executes each call separately
  }

  @Override
  public Layout layout() {
    return Objects.requireNonNull(layout, "no balancer has described the cluster");
  }

  @Override
  public List<GroupView> groups() {
    Layout known = layout();
    return known.groups().stream()
        .map(group ->
            new GroupView(
                group.id(),
                group.name(),
                group.kind(),
                /* leader= */ null,
                /* term= */ 0,
                known.slots().slotCount(group.id()),
                group.members()))
        .toList();
  }
}
