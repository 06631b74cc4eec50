package dev.flotilla.server.node;

import com.sun.management.OperatingSystemMXBean;
import dev.flotilla.balancer.info.ProcessInfo;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.common.net.Network;
import dev.flotilla.control.cluster.GrpcHeartbeats;
import dev.flotilla.control.health.HealthReporter;
import dev.flotilla.control.health.HealthSettings;
import dev.flotilla.control.health.NodeCounters;
import dev.flotilla.control.load.LoadAggregator;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.health.v1.BalancerReport;
import dev.flotilla.proto.health.v1.HealthReport;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.transport.HealthSource;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.layout.LayoutTracker;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/**
 * Assembles a node's health report. This class provides the {@link HealthReporter} with its thread,
 * connections and counters, and adds the hot slots, as seen by this node and by the balancers, and
 * the rate of requests that bypass the balancers.
 */
final class NodeHealthSource implements HealthSource, AutoCloseable {
  private final ThreadTimer timer;
  private final GrpcHeartbeats heartbeats;
  private final HealthReporter reporter;
  private final HotSlotDetector hotSlots;
  private final ProcessSampler process;

  private final LoadAggregator loadAggregator = new LoadAggregator(System::nanoTime);

  private final DirectRequestCounter directRequests;

  NodeHealthSource(
      ClusterConfig.Node self,
      LayoutTracker layout,
      NodeMetrics metrics,
      StateMachines machines,
      Network network) {
    timer = new ThreadTimer(self.name() + "-health");
    heartbeats = new GrpcHeartbeats(network);
    RouterEnvironment environment =
        new RouterEnvironment(System::nanoTime, timer, new SplittableRandom());
    hotSlots = new HotSlotDetector(machines::takeBusiestSlots, environment);
    process =
        new ProcessSampler(
            NodeHealthSource::processCpuNanos, new ProcessInfo()::residentBytes, environment);
    directRequests =
        new DirectRequestCounter(layout.current().config().meta().id(), System::nanoTime);
    reporter =
        new HealthReporter(
            self.id(),
            layout::state,
            new Counters(metrics),
            heartbeats,
            environment,
            HealthSettings.DEFAULT);
    reporter.start();
    hotSlots.start();
    process.start();
  }

  private static long processCpuNanos() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getProcessCpuTime()
        : -1;
  }

  @Override
  public Optional<HealthReport> report() {
    HealthReport.Builder report =
        reporter.report().toBuilder()
            .addAllHotSlots(hotSlots.hotSlots())
            .addAllHotSlotsOfBalancers(loadAggregator.hotSlots())
            .setDirectRequestsPerSecond((float) directRequests.perSecond());
    process.latest().ifPresent(report::setProcess);
    return Optional.of(report.build());
  }

  HotSlotDetector hotSlots() {
    return hotSlots;
  }

  @Override
  public void onBalancerHeartbeat(long streamId, BalancerReport report) {
    reporter.onBalancerHeartbeat(streamId, report);
  }

  @Override
  public void onDirectRequests(RequestBatch batch) {
    directRequests.count(batch);
  }

  LoadAggregator loadAggregator() {
    return loadAggregator;
  }

  void addTo(MetricsPage page) {
    page.counter(
        "node_direct_requests",
        "Requests from clients that bypass the balancers.",
        directRequests.total());
    HealthReport report = reporter.report();
    page.gauge(
        "node_paused_ratio",
        "Fraction of the last ten seconds in which the process was paused or got no CPU.",
        report.getPausedShare());
  }

  @Override
  public void close() {
    timer.close();
    heartbeats.close();
  }

  private static final class Counters implements NodeCounters {
    private final NodeMetrics metrics;

    /** The beans that measure GC pauses, without the "Cycles" beans of concurrent work. */
    private final List<GarbageCollectorMXBean> collectors =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().endsWith("Cycles"))
            .toList();

    Counters(NodeMetrics metrics) {
      this.metrics = metrics;
    }

    @Override
    public long gcNanos() {
      return TimeUnit.MILLISECONDS.toNanos(
          collectors.stream().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum());
    }

    /** Returns the time that the node's Raft event loop has spent working. */
    @Override
    public long loopBusyNanos() {
      return metrics.busyNanos.get();
    }

    @Override
    public long requests() {
      return metrics.requestsReceived.get();
    }

    /** Returns the number of fsyncs in the given power-of-two bucket of the latency histogram. */
    @Override
    public long fsyncs(int power) {
      return metrics.fsync.inBucket(power);
    }
  }
}
