package dev.flotilla.control.health;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.NodeCalls;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import java.util.function.ToDoubleBiFunction;
import java.util.function.ToLongBiFunction;

/**
 * The reporters of all nodes, two balancers and a driver's monitor on manual time, with a network
 * that loses packets and processes that pause.
 */
final class HealthScene {
  static final int BALANCER = 101;
  static final int OTHER_BALANCER = 102;
  static final long MILLIS = 1_000_000;

  /** A pause schedule that stops a process for 150 ms of every 200 ms. */
  static final LongUnaryOperator STUTTER =
      nanos -> Math.max(nanos, nanos - nanos % (200 * MILLIS) + 150 * MILLIS);

  final FakeCluster cluster;
  final Map<Integer, HealthReporter> reporters = new TreeMap<>();
  final List<BalancerHeartbeats> balancers = new ArrayList<>();
  final Map<Integer, FixedCounters> counters = new TreeMap<>();

  /**
   * The pause schedule of each process, which maps a time to the earliest time from then on at
   * which the process runs.
   */
  final Map<Integer, LongUnaryOperator> pauses = new TreeMap<>();

  /**
   * The probability that a heartbeat from one process to another is lost. At 1, the link is down.
   */
  ToDoubleBiFunction<Integer, Integer> loss;

  /** The round trip of a heartbeat from one process to another, in milliseconds. */
  ToLongBiFunction<Integer, Integer> delay;

  /** Nodes that run, but do not answer the driver. */
  final Set<Integer> hidden = new TreeSet<>();

  /** Nodes that the first group's leader reports as responsive. */
  final Set<Integer> heardByLeader = new TreeSet<>();

  HealthMonitor monitor;
  private int driver;
  private final Random random;
  private final RouterEnvironment time;

  HealthScene(int groups, int nodes, long seed) {
    this(groups, nodes, seed, (_, _) -> 0);
  }

  /** Starts all processes and runs them for about twelve seconds. */
  HealthScene(int groups, int nodes, long seed, ToDoubleBiFunction<Integer, Integer> firstLoss) {
    this(groups, nodes, seed, firstLoss, (_, _) -> 1);
  }

  HealthScene(
      int groups,
      int nodes,
      long seed,
      ToDoubleBiFunction<Integer, Integer> firstLoss,
      ToLongBiFunction<Integer, Integer> firstDelay) {
    delay = firstDelay;
    loss = firstLoss;
    cluster = new FakeCluster(groups, nodes);
    random = new Random(seed);
    time = cluster.environment();
    for (int node = 1; node <= nodes; node++) {
      HealthReporter reporter =
          new HealthReporter(
              node,
              () -> Optional.of(cluster.state),
              counters.computeIfAbsent(node, _ -> new FixedCounters()),
              calls(node),
              environment(node, () -> true),
              HealthSettings.DEFAULT);
      reporters.put(node, reporter);
      reporter.start();
    }
    Layout layout =
        new Layout(
            "test",
            cluster.state.slots(),
            cluster.state.groups().values().stream().map(Layout::view).toList(),
            cluster.state.featureLevel());
    for (int id : List.of(BALANCER, OTHER_BALANCER)) {
      RouterEnvironment environment = environment(id, () -> true);
      balancers.add(
          new BalancerHeartbeats(() -> layout, calls(id), environment, HealthSettings.DEFAULT));
      balancers.getLast().start();
    }
    cluster.followers.add(state -> monitor.update(state));
    driveFrom(1);
    cluster.pass(Duration.ofSeconds(12).plusMillis(random.nextInt(500)));
  }

  /** Ends the driver, and starts one on this node. */
  void driveFrom(int node) {
    int own = ++driver;
    NodeCalls calls =
        (NodeCalls)
            Proxy.newProxyInstance(
                NodeCalls.class.getClassLoader(),
                new Class<?>[] {NodeCalls.class},
                (_, _, arguments) -> status((Integer) arguments[0]));
    monitor =
        new HealthMonitor(
            cluster,
            calls,
            environment(node, () -> driver == own),
            cluster::millis,
            _ -> HealthSettings.DEFAULT,
            () -> {});
    monitor.update(cluster.state);
  }

  private CompletableFuture<Optional<NodeStatus>> status(int node) {
    CompletableFuture<Optional<NodeStatus>> answer = new CompletableFuture<>();
    after(
        node,
        0,
        () ->
            answer.complete(
                cluster
                    .status(node, "")
                    .join()
                    .filter(_ -> !hidden.contains(node))
                    .map(this::withReport)));
    return answer;
  }

  private NodeStatus withReport(NodeStatus status) {
    NodeStatus.Builder full =
        status.toBuilder().setHealth(reporters.get(status.getNode()).report());
    if (status.getNode() == 1) {
      heardByLeader.forEach(peer -> full.getReplicasBuilder(0).addPeersBuilder().setNode(peer));
    }
    return full.build();
  }

  private RouterEnvironment environment(int process, BooleanSupplier lives) {
    return new RouterEnvironment(
        time.ticker(),
        (nanos, task) ->
            after(
                process,
                nanos,
                () -> {
                  if (lives.getAsBoolean()) {
                    task.run();
                  }
                }),
        random);
  }

  private RouterEnvironment.Cancellable after(int process, long delayNanos, Runnable task) {
    return time.timer()
        .after(
            delayNanos,
            () -> {
              long runs = pauses.getOrDefault(process, nanos -> nanos).applyAsLong(now());
              if (runs > now()) {
                after(process, runs - now(), task);
              } else {
                task.run();
              }
            });
  }

  long now() {
    return time.ticker().nanoTime();
  }

  private HeartbeatCalls calls(int from) {
    return new HeartbeatCalls() {
      @Override
      public CompletableFuture<Boolean> send(String address, LinkHeartbeat heartbeat) {
        int to = Integer.parseInt(address.substring("host".length(), address.indexOf(':')));
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        double chance = loss.applyAsDouble(from, to);
        boolean lost = random.nextDouble() < chance;
        if (chance < 1 && !cluster.down.contains(to) && !cluster.down.contains(from)) {
          after(
              to,
              (delay.applyAsLong(from, to) + (lost ? 204 : 0)) * MILLIS,
              () -> {
                if (heartbeat.hasBalancer()) {
                  reporters.get(to).onBalancerHeartbeat(from, heartbeat.getBalancer());
                }
                after(from, 0, () -> answer.complete(lost));
              });
        }
        return answer;
      }

      @Override
      public void disconnect(String address) {}
    };
  }

  /** Drops this fraction of the packets on all links of these processes. */
  void losePacketsOf(double share, Integer... processes) {
    Set<Integer> lossy = Set.of(processes);
    loss = (from, to) -> lossy.contains(from) || lossy.contains(to) ? share : 0;
  }

  NodeHealth health(int node) {
    return monitor.view().of(node);
  }

  /** Returns the nodes that the metadata group records as degraded. */
  List<Integer> degraded() {
    return cluster.state.healthMarks().entrySet().stream()
        .filter(mark -> mark.getValue().getDegradedSinceMillis() != 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Lets time pass until the condition holds, and returns how long that took. */
  Duration until(BooleanSupplier condition) {
    long start = now();
    while (!condition.getAsBoolean()) {
      if (now() - start > Duration.ofMinutes(15).toNanos()) {
        throw new AssertionError("not within 15 minutes: " + monitor.view());
      }
      cluster.pass(Duration.ofMillis(100));
    }
    return Duration.ofNanos(now() - start);
  }

  /** Counters that a test sets. */
  static final class FixedCounters implements NodeCounters {
    final long[] fsyncs = new long[Long.SIZE];
    long gcNanos;
    boolean idle;
    private long requests;

    @Override
    public long gcNanos() {
      return gcNanos;
    }

    @Override
    public long loopBusyNanos() {
      return 0;
    }

    @Override
    public long requests() {
      requests += idle ? 0 : 10;
      return requests;
    }

    @Override
    public long fsyncs(int power) {
      return fsyncs[power];
    }
  }
}
