package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.leader.GroupMembership;
import dev.flotilla.client.routing.leader.LeaderCache;
import dev.flotilla.client.routing.leader.LeaderFinder;
import dev.flotilla.client.routing.leader.WanRtt;
import dev.flotilla.client.routing.request.GroupRequest;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.common.liveness.GroupLiveness;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The state for routing requests to one group: its members, leader discovery, client session for
 * deduplication, retry budgets, liveness and in-flight limits.
 */
final class GroupRoute {
  /**
   * The attempt limit for reads with large responses. A node rejects such reads while it lacks
   * memory for them, which is transient, so they retry for seconds.
   */
  private static final int LARGE_ATTEMPTS = 200;

  /** The limit on the bytes of requests in flight, which are kept in memory for retries. */
  static final long MAX_IN_FLIGHT_BYTES = 128L << 20;

  /** The maximum distance between the session's oldest and newest sequence numbers in flight. */
  private static final int SESSION_WINDOW = 1 << 18;

  final int id;
  final String name;
  final GroupKind kind;
  final GroupMembership members;
  final ClientSession session;
  final GroupLiveness liveness;
  final RetryBudget retries;
  final RetryBudget largeRetries;

  /** The round-trip time to the farthest member, or 0 within one data centre. */
  final WanRtt wanRtt;

  final LeaderFinder finder;

  final NearReplica nearReplicas;
  final Piggyback piggyback;

  final IdlePollDetector idlePolls = new IdlePollDetector();

  private final AtomicInteger inFlight = new AtomicInteger();
  private final AtomicLong inFlightBytes = new AtomicLong();
  private final AtomicInteger roundRobin = new AtomicInteger();
  private final AtomicReference<@Nullable StaleRead> lastStale = new AtomicReference<>();
  private final int maxInFlight;

  GroupRoute(
      GroupView group,
      GroupMembership members,
      LeaderCache leaders,
      GroupLiveness liveness,
      NodeConnections nodes,
      RouterEnvironment environment,
      RouterOptions options,
      Runnable onUnreachable) {
    id = group.id();
    name = group.name();
    kind = group.kind();
    this.members = members;
    session = new ClientSession(environment.random(), SESSION_WINDOW);
    this.liveness = liveness;
    retries = new RetryBudget(options, environment);
    largeRetries =
        new RetryBudget(options.withRetries(LARGE_ATTEMPTS, options.maxRetryTokens()), environment);
    wanRtt = new WanRtt(members::members, nodes);
    finder = new LeaderFinder(id, members, wanRtt, leaders, nodes, environment, onUnreachable);
    nearReplicas = new NearReplica(members, wanRtt, nodes, finder, environment.ticker().nanoTime());
    piggyback = new Piggyback(environment.timer());
    maxInFlight = options.maxInFlightPerGroup();
  }

  /**
   * Returns the requested {@linkplain GroupRequest#member member}, or else see {@link
   * NearReplica#choose}. Reads of the metadata group stay with its leader.
   */
  int nearReplica(GroupView.@Nullable Leader leader, int member, long nowNanos) {
    if (member != 0) {
      List<GroupView.Member> all = members.members();
      return all.get(Math.floorMod(member, all.size())).node();
    }
    return GroupView.isMeta(name, kind) ? NearReplica.NONE : nearReplicas.choose(leader, nowNanos);
  }

  /** A replica, and the log index at which it has answered a stale read. */
  private record StaleRead(int node, long index) {}

  void recordStaleRead(int node, long index) {
    lastStale.set(new StaleRead(node, index));
  }

  /**
   * Returns members round-robin, for reads that any replica may serve once it has applied {@code
   * minIndex}. If the last responding replica is known to have applied that index, it is tried
   * first. With pure round-robin, a repeating pattern of reads could send every such read to the
   * same lagging member.
   */
  int anyMember(long minIndex) {
    StaleRead last = lastStale.get();
    if (last != null
        && minIndex > 0
        && minIndex <= last.index()
        && members.has(last.node())
        && lastStale.compareAndSet(last, null)) {
      return last.node();
    }
    List<GroupView.Member> all = members.members();
    return all.get(Math.floorMod(roundRobin.getAndIncrement(), all.size())).node();
  }

  record Refusal(FailureCode code, String message) {}

  /**
   * Counts a request as in flight and returns null, or returns why it is rejected. When the request
   * ends, call {@link #release}. A stale read needs no leader, so it bypasses the circuit breaker.
   */
  @Nullable Refusal admit(GroupRequest<?> request) {
    int bytes = request.bytes();
    int requests = inFlight.incrementAndGet();
    if (inFlightBytes.addAndGet(bytes) > MAX_IN_FLIGHT_BYTES || requests > maxInFlight) {
      release(bytes);
      return new Refusal(FailureCode.OVERLOADED, "too many requests to the group are in flight");
    }
    if (request.consistency() != Consistency.STALE && !liveness.tryPassBreaker(request.isWrite())) {
      release(bytes);
      return new Refusal(
          FailureCode.NO_LEADER,
          "the group has not answered recently; its circuit breaker is open");
    }
    return null;
  }

  void release(int bytes) {
    inFlight.decrementAndGet();
    inFlightBytes.addAndGet(-bytes);
  }

  int inFlight() {
    return inFlight.get();
  }
}
