package dev.flotilla.control.health;

import com.google.protobuf.UnknownFieldSet;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.health.v1.BalancerReport;
import dev.flotilla.proto.health.v1.HealthReport;
import dev.flotilla.proto.health.v1.LinkHeartbeat;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.task.PeriodicTask;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A node's part of health. It sends heartbeats to the next two nodes by id, so a node has up to
 * four links in a cluster of any size, and sums up the last window in a report. It ends with its
 * timer, which should have nothing else to do: a late timer counts as a pause of the process.
 * Thread-safe.
 */
public final class HealthReporter {
  private static final int NEIGHBOURS = 2;
  private static final int MAX_BALANCERS = 64;

  /** A node with fewer requests and fsyncs in a window is idle: no client waits for its verdict. */
  private static final int IDLE_OPERATIONS = 20;

  /** An idle node sends heartbeats on one of this many timers. */
  private static final int IDLE_BEATS = 3;

  /** The percentile leaves out at least this many fsyncs, because few say little. */
  private static final int FSYNC_OUTLIERS = 3;

  // Positions in the totals.
  private static final int TIMERS = 0;
  private static final int LATE_TIMERS = 1;
  private static final int GC = 2;
  private static final int BUSY = 3;
  private static final int REQUESTS = 4;
  private static final int FSYNCS = 5;

  private record Heard(BalancerReport report, long atRunNanos) {}

  private final int self;
  private final Supplier<Optional<ClusterState>> state;
  private final NodeCounters counters;
  private final RouterEnvironment environment;
  private final PeriodicTask sending;
  private final PeriodicTask measuring;
  private final HealthSettings settings;

  // Guarded by this.
  private final HeartbeatSender sender;
  private final long[] totals = new long[FSYNCS + Long.SIZE];
  private final RecentCounts recent;
  private final Map<Long, Heard> balancers = new TreeMap<>();
  private Map<Integer, String> neighbours = Map.of();
  private long neighboursRevision = -1;

  /** The time for which the process has run, without its pauses. */
  private long runNanos;

  private long balancerDueRunNanos;
  private long beats;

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
    this.sending = environment.task("heartbeats");
    this.measuring = environment.task("health-counters");
    this.settings = settings;
    this.sender = new HeartbeatSender(calls, environment.ticker(), settings);
    this.recent = new RecentCounts(settings.window().toNanos(), now(), read());
    this.balancerDueRunNanos = settings.connectNanos();
  }

  public synchronized void start() {
    // After a loss it takes more heartbeats to tell a bad network from bad luck.
    long mean = hasLosses() ? settings.intervalNanos() / 10 : settings.intervalNanos() * 2 / 5;
    // With a fixed period the timer could always miss a periodic pause.
    long delay = mean / 2 + environment.random().nextLong(mean);
    long due = now() + delay;
    environment.timer().after(delay, () -> beat(delay, due));
  }

  private synchronized void beat(long delayNanos, long dueNanos) {
    long now = now();
    long lateNanos = Math.max(0, now - dueNanos);
    // A long pause also counts for the timers that it has prevented.
    long missed = lateNanos / Math.max(delayNanos, settings.intervalNanos() * 2 / 5);
    totals[TIMERS] += 1 + missed;
    totals[LATE_TIMERS] += lateNanos > settings.intervalNanos() / 20 ? 1 + missed : 0;
    long ranNanos = delayNanos + Math.min(lateNanos, delayNanos);
    runNanos += ranNanos;
    balancers.values().removeIf(it -> runNanos - it.atRunNanos() > settings.silenceNanos());
    if (recent.isDue(now)) {
      measuring.run(() -> recent.add(now, read()));
    }
    start();
    sending.run(() -> send(ranNanos));
  }

  private void send(long ranNanos) {
    state.get().ifPresent(this::findNeighbours);
    sender.collect(neighbours, ranNanos);
    if (++beats % IDLE_BEATS == 0 || hasLosses() || !isIdle()) {
      sender.send(_ -> LinkHeartbeat.getDefaultInstance());
    }
  }

  private boolean hasLosses() {
    return sender.reports().stream().anyMatch(link -> link.getLost() > 0);
  }

  private boolean isIdle() {
    long[] growth = recent.growth();
    return growth[REQUESTS] + Arrays.stream(growth, FSYNCS, growth.length).sum() < IDLE_OPERATIONS;
  }

  private long[] read() {
    totals[GC] = counters.gcNanos();
    totals[BUSY] = counters.loopBusyNanos();
    totals[REQUESTS] = counters.requests();
    for (int power = 0; power < Long.SIZE; power++) {
      totals[FSYNCS + power] = counters.fsyncs(power);
    }
    return totals;
  }

  /** Below level 4 a node may run a release that takes no heartbeats. */
  private void findNeighbours(ClusterState known) {
    if (known.revision() != neighboursRevision && known.level() >= Levels.V0_3) {
      neighboursRevision = known.revision();
      SortedMap<Integer, String> all = known.addresses();
      Map<Integer, String> next = new TreeMap<>();
      Stream.concat(
              all.tailMap(self + 1).entrySet().stream(), all.headMap(self).entrySet().stream())
          .limit(NEIGHBOURS)
          .forEach(node -> next.put(node.getKey(), node.getValue()));
      neighbours = next;
    }
  }

  /**
   * Takes the report in a balancer's heartbeat.
   *
   * @param caller the same for all heartbeats of one connection
   */
  public synchronized void heard(long caller, BalancerReport report) {
    balancerDueRunNanos = runNanos + settings.silenceNanos();
    if (balancers.size() < MAX_BALANCERS || balancers.containsKey(caller)) {
      BalancerReport.Builder kept = BalancerReport.newBuilder().setLink(report.getLink());
      kept.getLinkBuilder().setUnknownFields(UnknownFieldSet.getDefaultInstance());
      report.getUnreachableList().stream()
          .distinct()
          .limit(BalancerHeartbeats.MAX_UNREACHABLE)
          .forEach(kept::addUnreachable);
      balancers.put(caller, new Heard(kept.build(), runNanos));
    }
  }

  public synchronized HealthReport report() {
    long[] growth = recent.growth();
    float nanos = (float) recent.nanos();
    // A few late timers of a process that starts are no share yet.
    float timers = Math.max(RecentCounts.STEPS, growth[TIMERS]);
    return HealthReport.newBuilder()
        .setPausedShare(growth[LATE_TIMERS] / timers)
        .setGcShare(Math.min(1, growth[GC] / nanos))
        .setLoopUtilization(Math.min(1, growth[BUSY] / nanos))
        .setRequestsPerSecond(growth[REQUESTS] * 1e9f / nanos)
        .setFsyncP99Micros(p99Nanos(Arrays.copyOfRange(growth, FSYNCS, growth.length)) / 1_000)
        .addAllLinks(sender.reports())
        .addAllBalancers(balancers.values().stream().map(Heard::report).toList())
        .setHearsNoBalancer(runNanos > balancerDueRunNanos)
        .build();
  }

  /** Interpolated within a power of two; 0 = there were too few. */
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
