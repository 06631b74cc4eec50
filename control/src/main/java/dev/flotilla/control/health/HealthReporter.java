package dev.flotilla.control.health;

import com.google.protobuf.UnknownFieldSet;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.health.v1.BalancerReport;
import dev.flotilla.proto.health.v1.HealthReport;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Measures the local node's health, and summarizes a sliding window in a report. The reporter sends
 * heartbeats to the next two nodes by id, and so receives them from the previous two: each node has
 * at most four links in a cluster of any size. Balancers also send heartbeats to this node, each
 * with a {@link BalancerReport} on their link and on the nodes that they cannot reach.
 *
 * <p>The reporter stops when its timer shuts down. The timer should run no other tasks, because
 * they could delay a tick, which would be reported as a pause of the process. Thread-safe.
 */
public final class HealthReporter {
  private static final int NEIGHBOURS = 2;
  private static final int MAX_BALANCERS = 64;
  private static final int MAX_INFO_BYTES = 1_024;

  /**
   * A node with fewer requests and fsyncs per window counts as idle, and sends fewer heartbeats.
   * Faulty links are then detected later, but no client is affected.
   */
  private static final int IDLE_OPERATIONS = 20;

  /** An idle node sends heartbeats only once per this many ticks. */
  private static final int IDLE_TICKS_PER_HEARTBEAT = 3;

  /** The fewest slowest fsyncs that the 99th percentile excludes, as they are not significant. */
  private static final int FSYNC_OUTLIERS = 3;

  // Indexes into the totals array. TIMERS counts ticks, and the fsync histogram starts at FSYNCS.
  private static final int TIMERS = 0;
  private static final int LATE_TIMERS = 1;
  private static final int GC_NANOS = 2;
  private static final int LOOP_BUSY_NANOS = 3;
  private static final int REQUESTS = 4;
  private static final int FSYNCS = 5;

  private record ReceivedReport(BalancerReport report, long atRunNanos) {}

  private final int self;
  private final Supplier<Optional<ClusterState>> state;
  private final NodeCounters counters;

  private final RouterEnvironment environment;

  // Both tasks catch and report exceptions, so that a failure does not stop the ticks.
  private final PeriodicTask sendTask;
  private final PeriodicTask sampleTask;
  private final HealthSettings settings;

  // Guarded by this.
  private final HeartbeatSender sender;
  private final long[] totals = new long[FSYNCS + Long.SIZE];

  /** How much each of the totals has increased within the sliding window. */
  private final RecentCounts recent;

  private final Map<Long, ReceivedReport> balancers = new TreeMap<>();
  private Map<Integer, String> neighbours = Map.of();
  private long neighboursRevision = -1;

  /** How long the process has been running, excluding pauses. */
  private long runNanos;

  /** The {@code runNanos} after which the node reports that it gets no balancer heartbeats. */
  private long balancerDueRunNanos;

  private long ticks;

  public HealthReporter(
      int self,
      Supplier<Optional<ClusterState>> state,
      NodeCounters counters,
      HeartbeatCalls calls,
      RouterEnvironment environment,
      HealthSettings settings) {
    this.self = self;
    this.state = state;
    this.counters = counters;
    this.environment = environment;
    this.sendTask = environment.task("heartbeats");
    this.sampleTask = environment.task("health-counters");
    this.settings = settings;
    this.sender = new HeartbeatSender(calls, environment.ticker(), settings);
    this.recent = new RecentCounts(settings.window().toNanos(), now(), readCounters());
    this.balancerDueRunNanos = settings.connectTimeoutNanos();
  }

  public synchronized void start() {
    // After a packet loss, sample faster to distinguish a faulty network from an isolated loss.
    long mean = hasLosses() ? settings.intervalNanos() / 10 : settings.intervalNanos() * 2 / 5;
    // Add jitter, because a timer with a fixed period could always miss a periodic pause.
    long delay = mean / 2 + environment.random().nextLong(mean);
    long due = now() + delay;
    environment.timer().after(delay, () -> tick(delay, due));
  }

  private synchronized void tick(long delayNanos, long dueNanos) {
    long now = now();
    long lateNanos = Math.max(0, now - dueNanos);
    // The ticks that a long pause has skipped also count as late.
    long missed = lateNanos / Math.max(delayNanos, settings.intervalNanos() * 2 / 5);
    totals[TIMERS] += 1 + missed;
    totals[LATE_TIMERS] += lateNanos > settings.intervalNanos() / 20 ? 1 + missed : 0;
    long activeNanos = delayNanos + Math.min(lateNanos, delayNanos);
    runNanos += activeNanos;
    balancers
        .values()
        .removeIf(it -> runNanos - it.atRunNanos() > settings.heartbeatTimeoutNanos());
    if (recent.isSampleDue(now)) {
      sampleTask.run(() -> recent.add(now, readCounters()));
    }
    start();
    sendTask.run(() -> send(activeNanos));
  }

  private void send(long activeNanos) {
    state.get().ifPresent(this::findNeighbours);
    sender.collectResponses(neighbours, activeNanos);
    if (++ticks % IDLE_TICKS_PER_HEARTBEAT == 0 || hasLosses() || !isIdle()) {
      sender.send(_ -> LinkHeartbeat.getDefaultInstance());
    }
  }

  private boolean hasLosses() {
    return sender.reports().stream().anyMatch(link -> link.getLost() > 0);
  }

  private boolean isIdle() {
    long[] deltas = recent.deltas();
    return deltas[REQUESTS] + Arrays.stream(deltas, FSYNCS, deltas.length).sum() < IDLE_OPERATIONS;
  }

  private long[] readCounters() {
    totals[GC_NANOS] = counters.gcNanos();
    totals[LOOP_BUSY_NANOS] = counters.loopBusyNanos();
    totals[REQUESTS] = counters.requests();
    for (int power = 0; power < Long.SIZE; power++) {
      totals[FSYNCS + power] = counters.fsyncs(power);
    }
    return totals;
  }

  private void findNeighbours(ClusterState clusterState) {
    if (clusterState.revision() != neighboursRevision) {
      neighboursRevision = clusterState.revision();
      SortedMap<Integer, String> all = clusterState.addresses();
      Map<Integer, String> next = new TreeMap<>();
      Stream.concat(
              all.tailMap(self + 1).entrySet().stream(), all.headMap(self).entrySet().stream())
          .limit(NEIGHBOURS)
          .forEach(node -> next.put(node.getKey(), node.getValue()));
      neighbours = next;
    }
  }

  /** Records a balancer's report. All heartbeats on one connection have the same id. */
  public synchronized void onBalancerHeartbeat(long connectionId, BalancerReport report) {
    balancerDueRunNanos = runNanos + settings.heartbeatTimeoutNanos();
    if (balancers.size() < MAX_BALANCERS || balancers.containsKey(connectionId)) {
      BalancerReport.Builder kept = BalancerReport.newBuilder().setLink(report.getLink());
      kept.getLinkBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance());
      report.getUnreachableList().stream()
          .distinct()
          .limit(BalancerHeartbeats.MAX_UNREACHABLE)
          .forEach(kept::addUnreachable);
      if (report.hasInfo() && report.getInfo().getSerializedSize() <= MAX_INFO_BYTES) {
        kept.setInfo(report.getInfo());
      }
      balancers.put(connectionId, new ReceivedReport(kept.build(), runNanos));
    }
  }

  public synchronized HealthReport report() {
    long[] deltas = recent.deltas();
    float nanos = (float) recent.nanos();
    // The minimum denominator keeps a few late ticks at startup from producing a large fraction.
    float timers = Math.max(RecentCounts.SAMPLES_PER_WINDOW, deltas[TIMERS]);
    return HealthReport.newBuilder()
        .setPausedShare(deltas[LATE_TIMERS] / timers)
        .setGcShare(Math.min(1, deltas[GC_NANOS] / nanos))
        .setLoopUtilization(Math.min(1, deltas[LOOP_BUSY_NANOS] / nanos))
        .setRequestsPerSecond(deltas[REQUESTS] * 1e9f / nanos)
        .setFsyncP99Micros(p99Nanos(Arrays.copyOfRange(deltas, FSYNCS, deltas.length)) / 1_000)
        .addAllLinks(sender.reports())
        .addAllBalancers(balancers.values().stream().map(ReceivedReport::report).toList())
        .setHearsNoBalancer(runNanos > balancerDueRunNanos)
        .build();
  }

  /** Returns the interpolated 99th percentile, or 0 if there are too few samples. */
  private static long p99Nanos(long[] counts) {
    long total = Arrays.stream(counts).sum();
    double rank = Math.min(0.99 * total, (double) (total - FSYNC_OUTLIERS));
    for (int power = 0; power < counts.length && rank > 0; power++) {
      if (rank <= counts[power]) {
        return (long) Math.scalb(1 + rank / counts[power], power);
      }
      rank -= counts[power];
    }
    return 0;
  }

  private long now() {
    return environment.ticker().nanoTime();
  }
}
