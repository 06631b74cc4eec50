package dev.flotilla.client.cluster;

import dev.flotilla.client.routing.GroupView;
import dev.flotilla.proto.admin.v1.NodeEvent;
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

/**
 * Requests the status of all nodes of a cluster, including nodes that the answers name. Has no
 * timer: the caller decides how often to poll. Keeps the last view, which supplies the last known
 * status of unreachable nodes. Thread-safe.
 */
public final class ClusterMonitor {
  /** Maximum number of nodes per poll. */
  static final int MAX_NODES = 256;

  private final ClusterAdmin admin;
  private final LongSupplier wallMillis;
  private final Duration timeout;
  private final boolean stateHash;
  private final IntFunction<String> names;

  // Guarded by this.
  private final Map<String, Long> lastEvents = new HashMap<>();
  private ClusterView last = ClusterView.EMPTY;

  /**
   * @param timeout for one poll of all nodes
   * @param stateHash whether replicas compute their state hash, which reads the whole state
   */
  public ClusterMonitor(
      ClusterAdmin admin, LongSupplier wallMillis, Duration timeout, boolean stateHash) {
    this(admin, wallMillis, timeout, stateHash, ClusterJoin.NAMES_BY_ID);
  }

  /**
   * @param names fallback names by id, for nodes that have never answered
   */
  public ClusterMonitor(
      ClusterAdmin admin,
      LongSupplier wallMillis,
      Duration timeout,
      boolean stateHash,
      IntFunction<String> names) {
    this.names = names;
    this.admin = admin;
    this.wallMillis = wallMillis;
    this.timeout = timeout;
    this.stateHash = stateHash;
  }

  /**
   * Queries all nodes at once.
   *
   * @param known groups whose members are queried
   * @param addresses {@code host:port} of further nodes' gRPC servers
   * @return completes normally, within the timeout
   */
  public CompletableFuture<ClusterView> fetchView(
      List<GroupView> known, Collection<String> addresses) {
    Poll poll = new Poll(known);
    poll.query(
        Stream.concat(
            known.stream()
                .flatMap(group -> group.members().stream())
                .map(GroupView.Member::address),
            addresses.stream()));
    poll.done(); // releases the initial count; completes the view if there was no node to query
    return poll.view;
  }

  private final class Poll {
    final CompletableFuture<ClusterView> view = new CompletableFuture<>();
    private final Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    private final List<GroupView> known;

    // Guarded by this.
    private final Set<String> queried = new HashSet<>();
    private final Map<String, NodeAnswer> answers = new LinkedHashMap<>();
    private int inFlight = 1;

    Poll(List<GroupView> known) {
      this.known = known;
    }

    void query(Stream<String> addresses) {
      List<String> newAddresses;
      synchronized (this) {
        newAddresses =
            addresses
                .filter(address ->
                    !address.isEmpty() && queried.size() < MAX_NODES && queried.add(address))
                .toList();
        inFlight += newAddresses.size();
      }
      for (String address : newAddresses) {
        var _ =
            admin
                .status(address, request(address), deadline)
                .thenAccept(answer -> answered(address, answer))
                .whenComplete((_, failure) -> {
                  if (failure != null) {
                    view.completeExceptionally(failure); // a bug; the caller must not wait forever
                  }
                });
      }
    }

    private void answered(String address, NodeAnswer answer) {
      synchronized (this) {
        answers.put(address, answer);
      }
      if (answer instanceof NodeAnswer.Answered(NodeStatus status)) {
        query(
            status.getReplicasList().stream()
                .flatMap(replica -> replica.getMembersList().stream())
                .map(member -> member.getAddress()));
      }
      done();
    }

    void done() {
      synchronized (this) {
        if (--inFlight > 0) {
          return;
        }
      }
      admin.retainOnly(queried);
      view.complete(join(known, answers));
    }
  }

  private synchronized StatusRequest request(String address) {
    return StatusRequest.newBuilder()
        .setStateHash(stateHash)
        .setEventsAfter(lastEvents.getOrDefault(address, 0L))
        .build();
  }

  private synchronized ClusterView join(List<GroupView> known, Map<String, NodeAnswer> answers) {
    lastEvents.keySet().retainAll(answers.keySet());
    answers.forEach((address, answer) -> {
      if (answer instanceof NodeAnswer.Answered(NodeStatus status)) {
        status.getEventsList().stream()
            .mapToLong(NodeEvent::getNumber)
            .max()
            .ifPresent(number -> lastEvents.put(address, number));
      }
    });
    last = new ClusterJoin(last, wallMillis.getAsLong(), known, answers, names).view();
    return last;
  }
}
