package dev.flotilla.simulation.world;

import dev.flotilla.common.level.Levels;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Role;
import dev.flotilla.raft.env.Transport;
import dev.flotilla.raft.fsm.StateMachine;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The environment of a simulation run: virtual time, network, hosts and balancers. Also collects
 * the run's trace, coverage marks (counts of the situations that the simulation should reach) and
 * first invariant violation.
 */
public final class World {
  public static final String CLUSTER = "simulated";

  /** The time until peers detect a closed connection. */
  public static final long DISCONNECT_DETECTION_NANOS = 300_000;

  /** Opens the state machine of a host's replica. */
  @FunctionalInterface
  public interface StateMachineFactory {
    StateMachine open(Host host, int group, String directory);
  }

  private final Timeline timeline = new Timeline();
  private final Trace trace = new Trace(timeline);
  private final DeterministicRandom random;

  /** The cluster's topology and its nodes' configuration. */
  private final ClusterPlan plan;

  private final int featureLevel;

  private final SimulatedNetwork network;
  private final SortedMap<Integer, Host> hosts = new TreeMap<>();
  private final SortedMap<Integer, SortedSet<Integer>> nodesByGroup = new TreeMap<>();

  /** The cached results of {@link #groupsOf}, which is called after every event. */
  private final Map<Integer, List<Integer>> groupsByNode = new TreeMap<>();

  private final List<Balancer> balancers = new ArrayList<>();

  /**
   * The groups that run the etcd-compatible store. {@code KEYSPACE} is the id of the one for
   * clients' keys.
   */
  private final Set<Integer> mvccGroups =
      new TreeSet<>(List.of(Topology.KEYSPACE, Topology.METADATA_GROUP));

  private Consumer<Host> onStart = _ -> {};
  private RequestFilter requestFilter = RequestFilter.NONE;

  /** Checks invariants on the run's events. */
  private final RunObserver observer;

  private final CoverageMarks coverage = new CoverageMarks();
  private final boolean overlapsRollCalls;
  private boolean hasReadCaches;
  private int runningChecks;
  private @Nullable Violation violation;

  public World(
      long seed,
      ClusterPlan plan,
      StateMachineFactory machines,
      Function<World, RunObserver> observer) {
    this.random = new DeterministicRandom(seed);
    this.overlapsRollCalls = seed % 3 == 0;
    this.featureLevel = seed % 4 == 3 ? Levels.MINIMUM : Levels.NEWEST;
    this.plan = plan;
    this.network =
        new SimulatedNetwork(
            timeline, random, coverage, new InterSiteLinks(plan.topology(), timeline));
    Topology topology = plan.topology();
    topology.groups().forEach((group, nodes) -> nodesByGroup.put(group, new TreeSet<>(nodes)));
    for (int id = 1; id <= topology.nodes(); id++) {
      // Each host's clock gets a random origin and drift. The constants only keep the two random
      // numbers independent.
      long origin = DeterministicRandom.below(random.longAt(id, -1), 1L << 50);
      long maxDrift = plan.driftPerMillion();
      long drift = DeterministicRandom.below(random.longAt(77, id), 2 * maxDrift + 1) - maxDrift;
      hosts.put(id, new Host(this, id, new HostClock(timeline, origin, drift), machines));
    }
    this.observer = observer.apply(this);
    for (int i = 0; i < topology.balancers(); i++) {
      balancers.add(new Balancer(this, Topology.FIRST_BALANCER + i));
    }
  }

  public Timeline timeline() {
    return timeline;
  }

  public void afterMillis(long millis, Runnable action) {
    timeline.after(millis * 1_000_000, action);
  }

  public CoverageMarks coverage() {
    return coverage;
  }

  /** Returns the first violation, or null if there is none. */
  public @Nullable Violation violation() {
    return violation;
  }

  public void report(Violation found) {
    if (violation == null) {
      violation = found;
      trace.message(0, "VIOLATION " + found.getMessage());
    }
  }

  /** Runs a check and records any violation instead of throwing it into the code under test. */
  public void check(Runnable check) {
    runningChecks++;
    try {
      check.run();
    } catch (Violation e) {
      report(e);
    } finally {
      runningChecks--;
    }
  }

  /** Returns whether the simulator itself is at work, which costs no simulated time. */
  public boolean isChecking() {
    return runningChecks > 0;
  }

  public Trace trace() {
    return trace;
  }

  public DeterministicRandom random() {
    return random;
  }

  /**
   * Returns the random generator with a sequence number for a purpose, an arbitrary id that keeps
   * different uses independent.
   */
  public SplittableRandom randomStream(long purpose, long sequence) {
    return new SplittableRandom(random.longAt(purpose, sequence));
  }

  public Topology topology() {
    return plan.topology();
  }

  public Set<Integer> groups() {
    return nodesByGroup.keySet();
  }

  /** Returns the nodes that host a replica of the group, whether or not they are members. */
  public SortedSet<Integer> hostsOf(int group) {
    return nodesByGroup.getOrDefault(group, Collections.emptySortedSet());
  }

  public List<Integer> groupsOf(int node) {
    return groupsByNode.computeIfAbsent(
        node,
        _ ->
            nodesByGroup.entrySet().stream()
                .filter(group -> group.getValue().contains(node))
                .map(Map.Entry::getKey)
                .toList());
  }

  /** Returns the group's leader with the highest term, or null if there is no leader. */
  public @Nullable Host leader(int group) {
    Host leader = null;
    long term = -1;
    for (int node : hostsOf(group)) {
      CoreStatus status = host(node).status(group);
      if (status != null && status.role() == Role.LEADER && status.term() > term) {
        term = status.term();
        leader = host(node);
      }
    }
    return leader;
  }

  /** Returns the status of the group's {@link #leader}, or null if there is no leader. */
  public @Nullable CoreStatus leaderStatus(int group) {
    Host leader = leader(group);
    return leader == null ? null : leader.status(group);
  }

  /**
   * Registers a replica of the group on the node. The replica is opened at the node's next start,
   * and waits to be added to the group.
   */
  public void addReplica(int node, int group) {
    groupsByNode.remove(node);
    nodesByGroup.computeIfAbsent(group, _ -> new TreeSet<>()).add(node);
  }

  /**
   * Records that the node no longer has data of the group. A group is dropped with its last
   * replica.
   */
  public void removeReplica(int node, int group) {
    groupsByNode.remove(node);
    nodesByGroup.computeIfPresent(
        group, (_, nodes) -> nodes.remove(node) && nodes.isEmpty() ? null : nodes);
  }

  /**
   * Returns whether a group runs the etcd-compatible MVCC store. Applies only to clusters with a
   * metadata group.
   */
  public boolean isMvccGroup(int group) {
    return mvccGroups.contains(group);
  }

  void addMvccGroup(int group) {
    mvccGroups.add(group);
  }

  /** Registers a listener that is called whenever a node process starts. */
  public void onStart(Consumer<Host> listener) {
    onStart = onStart.andThen(listener);
  }

  /** Returns the cluster's feature level. Some seeds simulate an upgrade that is not finalized. */
  public int featureLevel() {
    return featureLevel;
  }

  /**
   * Gives each balancer process a read cache. A cache validates its entries with roll calls,
   * requests by which a group's replicas confirm their leader and report changed keys. The
   * simulated nodes then receive some roll calls at adversarial moments.
   */
  public void openCaches() {
    hasReadCaches = true;
    for (Balancer balancer : balancers) {
      balancer.onStart(process -> {
        if (!topology().hasMetadataGroup()) {
          // Without a metadata group, set the feature level directly.
          process.router().learnLevel(featureLevel());
        }
        process.openCache();
      });
    }
  }

  public boolean hasReadCaches() {
    return hasReadCaches;
  }

  /**
   * Returns whether this run overstates the round-trip times to the nodes, which makes the caches
   * keep several roll calls in flight.
   */
  boolean overlapsRollCalls() {
    return hasReadCaches && overlapsRollCalls;
  }

  /** Sets the interceptor that injects faults into the requests to Raft groups. */
  public void setRequestFilter(RequestFilter other) {
    requestFilter = other;
  }

  RequestFilter requestFilter() {
    return requestFilter;
  }

  public SimulatedNetwork network() {
    return network;
  }

  public Collection<Host> hosts() {
    return hosts.values();
  }

  public Host host(int id) {
    return Objects.requireNonNull(hosts.get(id), "no such node");
  }

  public List<Balancer> balancers() {
    return balancers;
  }

  /** Returns the ids of all nodes, followed by those of the balancers. */
  public List<Integer> endpoints() {
    return Stream.concat(hosts.keySet().stream(), balancers.stream().map(Balancer::id)).toList();
  }

  public ClusterPlan plan() {
    return plan;
  }

  RunObserver observer() {
    return observer;
  }

  void notifyConnected(Host started) {
    for (Host other : hosts.values()) {
      if (other != started) {
        notifyPeer(started, other, Transport.Receiver::onPeerConnected);
        notifyPeer(other, started, Transport.Receiver::onPeerConnected);
      }
    }
    onStart.accept(started);
  }

  /** Notifies nodes and balancers of closed connections. */
  void notifyDisconnected(Host ended) {
    for (Host other : hosts.values()) {
      if (other != ended) {
        notifyPeer(ended, other, Transport.Receiver::onPeerDisconnected);
        // A node's router, which sends its requests to the groups' leaders, is notified separately.
        RouterProcess router = other.router();
        if (router != null) {
          timeline.after(
              detectionNanos(ended, other.id()), () -> router.connectionLost(ended.id()));
        }
      }
    }
    for (Balancer balancer : balancers) {
      timeline.after(
          detectionNanos(ended, balancer.id()), () -> balancer.connectionLost(ended.id()));
    }
  }

  /** Breaks the connection between two nodes and notifies both. */
  public void breakConnection(int one, int other) {
    notifyPeer(host(one), host(other), Transport.Receiver::onPeerDisconnected);
    notifyPeer(host(other), host(one), Transport.Receiver::onPeerDisconnected);
  }

  private long detectionNanos(Host peer, int recipient) {
    return DISCONNECT_DETECTION_NANOS + network.interSiteLinks().oneWayNanos(peer.id(), recipient);
  }

  private void notifyPeer(Host peer, Host recipient, ObjIntConsumer<Transport.Receiver> notice) {
    timeline.after(
        detectionNanos(peer, recipient.id()),
        () -> {
          Transport.Receiver receiver = recipient.receiver();
          if (receiver != null && !network.isLinkCut(peer.id(), recipient.id())) {
            notice.accept(receiver, peer.id());
          }
        });
  }
}
