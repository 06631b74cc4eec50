package dev.flotilla.control.cluster;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Polls the status of all nodes of a cluster, including nodes that it discovers in the responses.
 * The monitor has no timer, so the caller decides how often to poll. Each poll merges the
 * responses, including the nodes' new events such as elections, into a {@link ClusterView}. The
 * previous view is kept to supply the last known status of unreachable nodes. Thread-safe.
 */
public final class ClusterMonitor {
  /** Maximum number of nodes per poll. */
  static final int MAX_NODES = 256;

  private final ClusterAdmin admin;
  private final LongSupplier wallMillis;
  private final Duration timeout;
  private final boolean includeStateHash;
  private final IntFunction<String> fallbackNames;

  // Guarded by this.
  private final Map<String, Long> lastEventNumbers = new HashMap<>();
  private final Set<Integer> groupsThatTookWrites = new HashSet<>();
  private ClusterView lastView = ClusterView.EMPTY;

  /**
   * Creates a monitor.
   *
   * @param timeout the timeout for one poll of all nodes
   * @param includeStateHash whether replicas compute their state hash, which reads the whole state
   */
  public ClusterMonitor(
      ClusterAdmin admin, LongSupplier wallMillis, Duration timeout, boolean includeStateHash) {
    this(admin, wallMillis, timeout, includeStateHash, ClusterViewBuilder.NAMES_BY_ID);
  }

  /** {@code fallbackNames} maps the id of a node that has never responded to its name. */
  public ClusterMonitor(
      ClusterAdmin admin,
      LongSupplier wallMillis,
      Duration timeout,
      boolean includeStateHash,
      IntFunction<String> fallbackNames) {
    this.fallbackNames = fallbackNames;
    this.admin = admin;
    this.wallMillis = wallMillis;
    this.timeout = timeout;
    this.includeStateHash = includeStateHash;
  }

  /**
   * Queries the members of the {@code known} groups and the additional gRPC {@code addresses}
   * concurrently. The future completes normally within the timeout.
   */
  public CompletableFuture<ClusterView> fetchView(
      List<GroupView> known, Collection<String> addresses) {
    Stream<String> members =
        known.stream().flatMap(group -> group.members().stream()).map(GroupView.Member::address);
    Poll poll = new Poll();
    return poll.query(Stream.concat(members, addresses.stream()))
        .thenApply(_ -> {
          admin.retainOnly(poll.queried);
          return buildView(known, poll.answers);
        });
  }

  /** Queries all nodes in the cluster state, if it is known, including those without a replica. */
  public CompletableFuture<ClusterView> fetchRegistered(
      List<GroupView> known, @Nullable ClusterState state) {
    return state == null
        ? fetchView(known, List.of())
        : fetchView(known, nonMemberAddresses(known, state))
            .thenApply(view -> view.withState(state));
  }

  /**
   * Returns the addresses of the nodes that belong to no known group. Members are queried at their
   * addresses in {@code known} instead, which may differ from those in the cluster state.
   */
  private static List<String> nonMemberAddresses(List<GroupView> known, ClusterState state) {
    Map<Integer, String> addresses = state.addresses();
    known.forEach(group -> group.members().forEach(member -> addresses.remove(member.node())));
    return List.copyOf(addresses.values());
  }

  private final class Poll {
    private final Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);

    // Guarded by this until all queries have completed.
    final Set<String> queried = new HashSet<>();
    final Map<String, NodeAnswer> answers = new LinkedHashMap<>();

    /** Queries the addresses not yet queried, and then any that the responses list. */
    CompletableFuture<Void> query(Stream<String> addresses) {
      // Mark all addresses first, so that MAX_NODES excludes discovered nodes, not known ones.
      List<String> newAddresses = addresses.filter(this::markQueried).toList();
      return CompletableFuture.allOf(
          newAddresses.stream().map(this::queryNode).toArray(CompletableFuture<?>[]::new));
    }

    private synchronized boolean markQueried(String address) {
      return !address.isEmpty() && queried.size() < MAX_NODES && queried.add(address);
    }

    private CompletableFuture<Void> queryNode(String address) {
      return admin
          .status(address, request(address), deadline)
          .thenCompose(answer -> {
            synchronized (this) {
              answers.put(address, answer);
            }
            return query(ClusterViewBuilder.membersListedIn(answer).map(MemberStatus::getAddress));
          });
    }
  }

  private synchronized StatusRequest request(String address) {
    return StatusRequest.newBuilder()
        .setStateHash(includeStateHash)
        .setEventsAfter(lastEventNumbers.getOrDefault(address, 0L))
        .build();
  }

  private synchronized ClusterView buildView(
      List<GroupView> known, Map<String, NodeAnswer> answers) {
    lastEventNumbers.keySet().retainAll(answers.keySet());
    answers.forEach((address, answer) -> {
      if (answer instanceof NodeAnswer.Answered(NodeStatus status)) {
        // Events are in ascending order.
        status.getEventsList().forEach(event -> lastEventNumbers.put(address, event.getNumber()));
      }
    });
    lastView =
        // The view gets an "available again" event only for a group that has accepted writes
        // before, because a first election ends no outage.
        new ClusterViewBuilder(lastView, wallMillis.getAsLong(), known, answers, fallbackNames)
            .view(groupsThatTookWrites::contains);
    lastView.groups().stream()
        .filter(ClusterView.Group::acceptsWrites)
        .forEach(group -> groupsThatTookWrites.add(group.id()));
    return lastView;
  }
}
