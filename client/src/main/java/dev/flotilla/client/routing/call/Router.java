package dev.flotilla.client.routing.call;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.LiveLayout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.leader.LeaderCache;
import dev.flotilla.client.routing.leader.WanRtt;
import dev.flotilla.client.routing.request.BytesRequest;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.GroupRequest;
import dev.flotilla.client.routing.request.KeyspaceRequest;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.request.LevelCheck;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import dev.flotilla.client.routing.request.MvccService;
import dev.flotilla.client.routing.request.RawAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import dev.flotilla.client.routing.request.SlotRequest;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.client.routing.request.TxnService;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Tick;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends each request to the leader of the group that owns its key's slot, or of the named keyspace.
 * {@link #learn(Layout)} supplies each new layout, and requests in flight follow their slots. A
 * request waits until the feature level is known, and is rejected if it needs a higher one.
 */
public final class Router implements KvService, MvccService, LiveLayout {
  final RouteTable table;

  final LeaderCache leaders = new LeaderCache();
  final NodeConnections nodes;
  final RouterEnvironment.Timer timer;
  final RouterEvents events;
  private final RouterEnvironment.Ticker ticker;
  private final Liveness liveness;
  private final WanRtt wanRtt;
  private final long defaultTimeoutNanos;
  private final TxnService transactions;
  private final CombinedWrites combinedWrites;
  private volatile Runnable onUnreachable = () -> {};
  private volatile String failureCause = "";
  private volatile LevelSource levels = LevelSource.NONE;
  private volatile @Nullable ReadCaches caches;

  /**
   * Creates a router.
   *
   * @param initial the initial layout, whose addresses take precedence over those that the cluster
   *     reports later
   * @param coordinator creates the transaction coordinator, normally {@code Coordinator::new}
   * @throws IllegalArgumentException when the table assigns slots to an unknown group
   */
  public Router(
      Layout initial,
      NodeConnections nodes,
      RouterEnvironment environment,
      RouterOptions options,
      RouterEvents events,
      Function<StepRouter, TxnService> coordinator) {
    this.nodes = nodes;
    this.timer = environment.timer();
    this.ticker = environment.ticker();
    this.liveness = new Liveness(ticker::nanoTime);
    this.events = events;
    this.defaultTimeoutNanos = options.defaultTimeout().toNanos();
    this.table =
        new RouteTable(
            initial,
            nodes,
            (group, members) ->
                new GroupRoute(
                    group,
                    members,
                    leaders,
                    liveness.of(group.id()),
                    nodes,
                    environment,
                    options,
                    this::reportUnreachable));
    this.wanRtt = new WanRtt(table::members, nodes);
    this.combinedWrites = new CombinedWrites(this, environment);
    this.transactions =
        coordinator.apply(
            new StepRouter(this, environment.random(), options.maxInFlightPerGroup()));
  }

  /** Creates a router that rejects transactions. */
  public Router(
      Layout initial,
      NodeConnections nodes,
      RouterEnvironment environment,
      RouterOptions options,
      RouterEvents events) {
    this(initial, nodes, environment, options, events, unused -> TxnService.NONE);
  }

  /** Creates a router that rejects transactions, and whose layout has no cluster id. */
  public Router(
      SlotTable slots,
      List<GroupView> groups,
      NodeConnections nodes,
      RouterEnvironment environment,
      RouterOptions options,
      RouterEvents events) {
    this(new Layout("", slots, groups), nodes, environment, options, events);
  }

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions call) {
    if (!LevelCheck.allows(layout(), request)) {
      return executeAtFreshLevel(request, call, now() + timeoutNanos(call));
    }
    if (request instanceof KvRequest.Txn txn) {
      return transactions.execute(txn, withTimeout(call));
    }
    if (request instanceof KvRequest.Pinning pinning && pinning.takes()) {
      return transactions.takePin(pinning, withTimeout(call));
    }
    ReadCaches cached = caches;
    if (cached != null
        && request instanceof KvRequest.Read read
        && CachedCall.isEligible(read, timeoutNanos(call))) {
      return new CachedCall(this, read, withTimeout(call)).start(cached);
    }
    return executeAtLeader(request, call);
  }

  /**
   * Makes linearizable single-key reads try the balancer's record caches before querying the
   * leader.
   */
  public void setReadCaches(ReadCaches readCaches) {
    caches = readCaches;
  }

  @Override
  public long wanRttNanos() {
    return wanRtt.nanos(now());
  }

  @Override
  public Liveness liveness() {
    return liveness;
  }

  /** Returns the group's leader, or null if it is unknown. */
  public GroupView.@Nullable Leader leaderOf(int group) {
    return leaders.get(group);
  }

  CompletableFuture<KvAnswer> executeAtLeader(KvRequest request, CallOptions call) {
    SlotRequest slotRequest = new SlotRequest(request);
    GroupRoute route = table.route(slotRequest);
    return request instanceof KvRequest.WriteProbe && route != null && route.kind == GroupKind.MVCC
        ? probeKeyspace(route, call)
        : execute(route, slotRequest, call);
  }

  /**
   * Refreshes the feature level before rejecting a request, because the cluster may just have
   * bootstrapped or finalized an upgrade.
   */
  private CompletableFuture<KvAnswer> executeAtFreshLevel(
      KvRequest request, CallOptions call, long deadlineNanos) {
    CompletableFuture<Void> refreshed = refreshLevel().copy();
    if (!refreshed.isDone()) {
      RouterEnvironment.Cancellable limit =
          timer.after(Math.max(0, deadlineNanos - now()), () -> refreshed.complete(null));
      var unused = refreshed.thenRun(limit::cancel);
    }
    return refreshed.thenCompose(unused -> {
      long leftNanos = deadlineNanos - now();
      boolean isKnown = knowsLevel();
      if (LevelCheck.allows(layout(), request)) {
        return execute(
            request, new CallOptions(Math.max(1, leftNanos), call.identity(), call.retryPolicy()));
      }
      if (!isKnown && leftNanos > 0) {
        return executeAtFreshLevel(request, call, deadlineNanos);
      }
      String reason =
          isKnown
              ? LevelCheck.rejectionMessage(layout(), request)
              : LevelCheck.UNKNOWN_LEVEL_MESSAGE;
      KvAnswer.Failed refusal = KvAnswer.Failed.notApplied(0, 0, FailureCode.UNAVAILABLE, reason);
      events.refused(request.op(), refusal);
      return CompletableFuture.completedFuture(refusal);
    });
  }

  /** Sets the source that refreshes the feature level before a request is rejected for it. */
  public void setLevelSource(LevelSource source) {
    levels = source;
  }

  @Override
  public boolean knowsLevel() {
    return layout().level() != Levels.UNKNOWN || levels.isKnown();
  }

  @Override
  public CompletableFuture<Void> refreshLevel() {
    return layout().level() >= Levels.NEWEST ? CompletableFuture.allOf() : levels.refresh();
  }

  /**
   * Combines the writes to a group into few commands. Groups deduplicate whole commands by sequence
   * number, so writes whose numbers the caller supplies stay separate: the caller's retry could be
   * combined differently, and would not be recognized.
   */
  @Override
  public List<CompletableFuture<KvAnswer>> executeAll(
      List<? extends KvRequest> requests, CallOptions call) {
    return combinesWrites(call)
        ? new BatchCall(this, withTimeout(call), now()).start(requests)
        : KvService.super.executeAll(requests, call);
  }

  /** Executes a write that may share a batch with other callers' writes. */
  @Override
  public CompletableFuture<KvAnswer> executeCombined(
      KvRequest.Write write, CallOptions call, Consumer<Runnable> sender) {
    return CombinedWrites.accepts(write) && combinesWrites(call)
        ? combinedWrites.add(write, call, sender)
        : execute(write, call);
  }

  @Override
  public CompletableFuture<GroupAnswer> executeStep(StepRequest step, CallOptions call) {
    return execute(step, call);
  }

  /** Executes a batch of writes, or one step of a two-phase commit. */
  CompletableFuture<GroupAnswer> execute(GroupRequest<GroupAnswer> request, CallOptions call) {
    return execute(table.route(request), request, call);
  }

  /**
   * Rejects new transactions and retries of running ones. Completes when those in progress have
   * released their locks, which they do after responding. If the connections close earlier, the
   * keys stay locked until the lock resolver finds them.
   */
  public CompletableFuture<Void> closeTransactions() {
    return transactions.close();
  }

  /**
   * Checks that a keyspace accepts writes by committing a tick, which only advances its clock.
   * Success is reported as an empty write result.
   */
  private CompletableFuture<KvAnswer> probeKeyspace(GroupRoute route, CallOptions call) {
    Command tick = Command.newBuilder().setTick(Tick.getDefaultInstance()).build();
    return execute(new MvccRequest.Execute(route.id, tick), call)
        .thenApply(answer ->
            answer instanceof KvAnswer.Failed failed
                ? failed
                : new KvAnswer.Written(route.id, answer.term(), 0, /* existed= */ false));
  }

  @Override
  public CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions call) {
    GroupRoute route = table.route(request.group());
    int level = layout().level();
    KeyspaceRequest encoded = new KeyspaceRequest(request, Math.max(Levels.MINIMUM, level));
    // The metadata group stays reachable, because it tells when the level has risen.
    if (level != Levels.UNKNOWN
        && level < Levels.MINIMUM
        && route != null
        && !route.name.equals(GroupView.META)) {
      return reject(encoded, route.id, FailureCode.UNAVAILABLE, Levels.belowMinimum(level));
    }
    if (level < Levels.V0_8
        && request instanceof MvccRequest.Execute write
        && write.command().hasCopyKeys()) {
      return reject(
          encoded,
          request.group(),
          FailureCode.BAD_REQUEST,
          LevelCheck.rejectionMessage(layout(), "a copy from etcd", Levels.V0_8));
    }
    return execute(route, encoded, call);
  }

  /** Executes an encoded request. Always completes normally, by the deadline or shortly after. */
  public CompletableFuture<RawAnswer> execute(RawRequest request, CallOptions call) {
    return execute(table.route(request.group()), new BytesRequest(request), call);
  }

  private <A extends GroupAnswer> CompletableFuture<A> execute(
      @Nullable GroupRoute route, GroupRequest<A> request, CallOptions call) {
    if (route == null) {
      return reject(request, 0, FailureCode.BAD_REQUEST, "there is no such group");
    }
    route.piggyback.flush();
    GroupRoute.Refusal refusal = route.admit(request);
    if (refusal != null) {
      return reject(
          request, route.id, refusal.code(), withCause(route, refusal.code(), refusal.message()));
    }
    CallerIdentity identity = call.identity();
    boolean routerAssigned = request.needsSequenceNumber() && identity == null;
    if (routerAssigned) {
      identity = route.session.begin();
      if (identity == null) {
        route.release(request.bytes());
        return reject(
            request,
            route.id,
            FailureCode.OVERLOADED,
            "too many commands to the group are in flight");
      }
    }
    return new RouteCall<>(
            this, route, request, identity, routerAssigned, timeoutNanos(call), call.retryPolicy())
        .start();
  }

  /** Sends a write with a new sequence number. No earlier attempt may have had an effect. */
  <A extends GroupAnswer> void executeAgain(
      GroupRequest<A> request,
      long deadlineNanos,
      RetryPolicy policy,
      CompletableFuture<A> answer) {
    CallOptions left = new CallOptions(Math.max(1, deadlineNanos - now()), null, policy);
    var unused = execute(table.route(request), request, left).thenAccept(answer::complete);
  }

  private CallOptions withTimeout(CallOptions call) {
    return new CallOptions(timeoutNanos(call), call.identity(), call.retryPolicy());
  }

  long timeoutNanos(CallOptions call) {
    return call.timeoutNanos() > 0
        ? Math.min(call.timeoutNanos(), defaultTimeoutNanos)
        : defaultTimeoutNanos;
  }

  private <A extends GroupAnswer> CompletableFuture<A> reject(
      GroupRequest<A> request, int group, FailureCode code, String message) {
    KvAnswer.Failed answer = KvAnswer.Failed.notApplied(group, leaders.term(group), code, message);
    events.refused(request.op(), answer);
    return CompletableFuture.completedFuture(request.failed(answer));
  }

  /**
   * Adopts the groups, slots and level of a layout, unless its epoch (the slot table's version) is
   * older. Groups that are known keep their members: see {@link #learn(int, Members)}.
   *
   * @throws IllegalArgumentException when it assigns slots to an unknown group
   */
  public void learn(Layout layout) {
    table.learn(layout);
  }

  /** Adopts a feature level if it is higher than the known one. */
  public void learnLevel(int level) {
    table.learnLevel(level);
  }

  /** Adopts a slot table of the same or a newer epoch. Fails as {@link #learn(Layout)} does. */
  public void learn(SlotTable slots) {
    learn(new Layout(layout().clusterId(), slots, List.of(), Levels.UNKNOWN));
  }

  /**
   * Adopts a group's members if they are newer than those known. Without this the router discovers
   * only new members that become leaders.
   */
  public void learn(int group, Members members) {
    GroupRoute route = table.route(group);
    if (route != null) {
      route.members.learn(members);
    }
  }

  /**
   * Replaces the initial node addresses by those of a layout that was fetched again because they
   * may have changed. Adopts that layout if its epoch is newer.
   */
  public void onRediscovered(Layout layout) {
    table.onRediscovered(layout);
  }

  /** Sets a non-blocking action that runs repeatedly while some group is unreachable. */
  public void setUnreachableAction(Runnable action) {
    onUnreachable = action;
  }

  void reportUnreachable() {
    onUnreachable.run();
  }

  /** Sets the cause that is appended to "no leader" errors. An empty string clears it. */
  public void setFailureCause(String cause) {
    failureCause = cause;
  }

  /**
   * Appends the cause, if known, to a "no leader" message, which alone does not distinguish an
   * election from a failure to connect.
   */
  String withCause(GroupRoute route, FailureCode code, String message) {
    String cause = cause(route, code);
    return cause.isEmpty() ? message : message + ": " + cause;
  }

  /** Returns what {@link #withCause} appends, or an empty string. */
  String cause(GroupRoute route, FailureCode code) {
    if (code != FailureCode.NO_LEADER) {
      return "";
    }
    return failureCause.isEmpty() ? route.finder.failureCause() : failureCause;
  }

  /** Starts leader discovery for all groups, without waiting. */
  public void warmUp() {
    table.routes().forEach(route -> route.finder.find(() -> {}));
  }

  @Override
  public Layout layout() {
    return table.layout();
  }

  @Override
  public RouterEnvironment.Cancellable onChange(Consumer<Layout> listener) {
    return table.onChange(listener);
  }

  @Override
  public List<GroupView> groups() {
    return layout().groups().stream().map(this::withLeader).toList();
  }

  private GroupView withLeader(GroupView group) {
    return new GroupView(
        group.id(),
        group.name(),
        group.kind(),
        leaders.get(group.id()),
        leaders.term(group.id()),
        group.slots(),
        group.members());
  }

  /** Excludes the requests to the metadata group, where a long poll is always open. */
  public int inFlight() {
    return table.routes().stream()
        .filter(route -> !GroupView.isMeta(route.name, route.kind))
        .mapToInt(GroupRoute::inFlight)
        .sum();
  }

  long now() {
    return ticker.nanoTime();
  }
}
