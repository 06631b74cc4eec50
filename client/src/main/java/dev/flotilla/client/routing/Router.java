package dev.flotilla.client.routing;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.KvAnswer.FailureCode;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.Tick;
import dev.flotilla.slot.Slots;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Sends each request to the leader of the group that owns its key's slot. */
public final class Router implements KvService, MvccService {
  private volatile SlotTable slots;
  private final List<GroupRoute> routes;
  private final Map<Integer, GroupRoute> routeById = new HashMap<>();
  final LeaderCache leaders;
  final NodeConnections nodes;
  final RouterEnvironment.Timer timer;
  final RouterEvents events;
  private final RouterEnvironment.Ticker ticker;
  private final long defaultTimeoutNanos;

  /**
   * @throws IllegalArgumentException when the table assigns slots to a group that is not in {@code
   *     groups}
   */
  public Router(
      SlotTable slots,
      List<GroupView> groups,
      NodeConnections nodes,
      RouterEnvironment environment,
      RouterOptions options,
      RouterEvents events) {
    this.slots = slots;
    this.nodes = nodes;
    this.timer = environment.timer();
    this.ticker = environment.ticker();
    this.events = events;
    this.leaders = new LeaderCache(Math.max(16, groups.size() * 2));
    this.defaultTimeoutNanos = options.defaultTimeout().toNanos();
    List<GroupRoute> made = new ArrayList<>();
    for (GroupView group :
        groups.stream().sorted(Comparator.comparingInt(GroupView::id)).toList()) {
      GroupRoute route =
          new GroupRoute(group, leaders, nodes, environment, options, this::updateAddresses);
      made.add(route);
      routeById.put(group.id(), route);
    }
    this.routes = List.copyOf(made);
    requireKnownGroups(slots);
    updateAddresses();
  }

  private void requireKnownGroups(SlotTable table) {
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      if (!routeById.containsKey(table.groupOf(slot))) {
        throw new IllegalArgumentException(
            "slot " + slot + " belongs to the unknown group " + table.groupOf(slot));
      }
    }
  }

  /**
   * Updates the addresses of all nodes. Configured addresses take precedence over reported ones;
   * among groups, the lowest id wins.
   */
  private synchronized void updateAddresses() {
    Map<Integer, String> addresses = new TreeMap<>();
    for (GroupRoute route : routes) {
      route.members.configured().forEach(member -> putIfAbsent(addresses, member));
    }
    for (GroupRoute route : routes) {
      route.members.allKnown().forEach(member -> putIfAbsent(addresses, member));
    }
    nodes.setAddresses(addresses);
  }

  private static void putIfAbsent(Map<Integer, String> addresses, GroupView.Member member) {
    addresses.putIfAbsent(member.node(), member.address());
  }

  @Override
  public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions call) {
    GroupRoute route = routeOf(request);
    return request instanceof KvRequest.Probe && route != null && route.kind == GroupKind.MVCC
        ? probeKeyspace(route, call)
        : execute(route, new SlotRequest(request), call);
  }

  private CompletableFuture<KvAnswer> probeKeyspace(GroupRoute route, CallOptions call) {
    Command tick = Command.newBuilder().setTick(Tick.getDefaultInstance()).build();
    return execute(new MvccRequest.Execute(route.id, tick), call)
        .thenApply(answer ->
            answer instanceof KvAnswer.Failed failed
                ? failed
                : new KvAnswer.Written(route.id, answer.term(), 0, false));
  }

  @Override
  public CompletableFuture<MvccAnswer> execute(MvccRequest request, CallOptions call) {
    return execute(routeById.get(request.group()), new KeyspaceRequest(request), call);
  }

  private <A extends GroupAnswer> CompletableFuture<A> execute(
      @Nullable GroupRoute route, GroupRequest<A> request, CallOptions call) {
    if (route == null) {
      return refused(request, 0, FailureCode.BAD_REQUEST, "there is no such group");
    }
    if (!route.enter(request.bytes())) {
      return refused(
          request,
          route.id,
          FailureCode.OVERLOADED,
          "too many requests to the group are in flight");
    }
    if (!route.breaker.permits()) {
      route.leave(request.bytes());
      return refused(
          request,
          route.id,
          FailureCode.NO_LEADER,
          "the group has not answered recently; its circuit breaker is open");
    }
    CallerIdentity identity = call.identity();
    boolean own = request.command() && identity == null;
    if (own) {
      identity = route.session.begin();
      if (identity == null) {
        route.breaker.inconclusive();
        route.leave(request.bytes());
        return refused(
            request,
            route.id,
            FailureCode.OVERLOADED,
            "too many commands to the group are in flight");
      }
    }
    return new RouteCall<>(this, route, request, identity, own, timeoutNanos(call)).start();
  }

  private @Nullable GroupRoute routeOf(KvRequest request) {
    int group =
        switch (request) {
          case KvRequest.Put put -> slots.groupOf(Slots.of(put.key()));
          case KvRequest.Delete delete -> slots.groupOf(Slots.of(delete.key()));
          case KvRequest.Get get -> slots.groupOf(Slots.of(get.key()));
          case KvRequest.Add add -> slots.groupOf(Slots.of(add.key()));
          case KvRequest.Scan scan -> scan.group();
          case KvRequest.Touch touch -> slots.groupOf(Slots.of(touch.key()));
          case KvRequest.Probe probe -> probe.group();
        };
    return routeById.get(group);
  }

  private long timeoutNanos(CallOptions call) {
    return call.timeoutNanos() > 0
        ? Math.min(call.timeoutNanos(), defaultTimeoutNanos)
        : defaultTimeoutNanos;
  }

  private <A extends GroupAnswer> CompletableFuture<A> refused(
      GroupRequest<A> request, int group, FailureCode code, String message) {
    KvAnswer.Failed answer = KvAnswer.Failed.notApplied(group, leaders.term(group), code, message);
    events.refused(request.op(), answer);
    return CompletableFuture.completedFuture(request.failed(answer));
  }

  /**
   * Adopts a slot table of the same or a newer epoch.
   *
   * @throws IllegalArgumentException when it assigns slots to an unknown group
   */
  public void learn(SlotTable table) {
    requireKnownGroups(table);
    if (table.epoch() >= slots.epoch()) {
      slots = table;
    }
  }

  /**
   * Adopts a group's members if they are newer than those known. Without this the router discovers
   * only new members that become leaders.
   */
  public void learn(int group, Members members) {
    GroupRoute route = routeById.get(group);
    if (route != null) {
      route.members.learn(members);
    }
  }

  /** Starts leader discovery for all groups, without waiting. */
  public void warmUp() {
    routes.forEach(route -> route.finder.find(() -> {}));
  }

  @Override
  public List<GroupView> groups() {
    return routes.stream().map(route -> view(route, leaders.get(route.id))).toList();
  }

  private GroupView view(GroupRoute route, @Nullable Leader leader) {
    return new GroupView(
        route.id,
        route.name,
        route.kind,
        leader,
        leaders.term(route.id),
        slots.slotCount(route.id),
        route.members.members());
  }

  public List<CircuitBreaker> breakers() {
    return routes.stream().map(route -> route.breaker.breaker()).toList();
  }

  /** Requests in flight, excluding the long polls to the control plane. */
  public int inFlight() {
    return routes.stream()
        .filter(route -> !GroupView.isMeta(route.name, route.kind))
        .mapToInt(GroupRoute::inFlight)
        .sum();
  }

  @Override
  public SlotTable slots() {
    return slots;
  }

  long now() {
    return ticker.nanoTime();
  }
}
