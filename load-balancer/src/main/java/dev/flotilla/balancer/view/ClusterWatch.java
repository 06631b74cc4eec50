package dev.flotilla.balancer.view;

import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.routing.RouterEnvironment.Timer;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.control.cluster.ClusterEvent;
import dev.flotilla.control.cluster.ClusterEvent.Kind;
import dev.flotilla.control.cluster.ClusterEvent.Severity;
import dev.flotilla.control.cluster.ClusterMonitor;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.Diagnosis;
import dev.flotilla.control.cluster.Installation;
import dev.flotilla.control.operations.Overview;
import dev.flotilla.control.operations.PlacementReport;
import dev.flotilla.control.operations.Site;
import dev.flotilla.control.operations.SiteRoundTrip;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.control.v1.Restart;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Polls the cluster's status and publishes it to watchers, which are the dashboard's event streams.
 * Polling runs every second while there are watchers. Otherwise it runs every five seconds, so that
 * a new watcher still gets the recent history.
 */
public final class ClusterWatch implements AutoCloseable {

  static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  static final long IDLE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(StatusHistory.STEP_MILLIS);

  /** The maximum number of watchers, each of which occupies a thread and a connection. */
  static final int MAX_WATCHERS = 64;

  private final KvService service;
  private final ClusterMonitor monitor;
  private final Timer timer;

  private final PeriodicTask polls;

  private final LongSupplier wallMillis;
  private final Supplier<Traffic> traffic;
  private final Consumer<ClusterEvent> audit;

  /** The recent cluster events, numbered so that a watcher can resume after the last one it saw. */
  private final Feed eventFeed = new Feed();

  /** The latest copy of the metadata group's topology records, or null before the first. */
  private volatile @Nullable MetaCopy metadata;

  /** Parsed lazily, because the records change many times per second during slot migrations. */
  private volatile @Nullable ClusterState state;

  private volatile Consumer<ClusterView> viewListener = _ -> {};
  private volatile Supplier<List<QuotaStatus>> quotas = List::of;
  private volatile Supplier<List<BalancerSummary>> balancers = List::of;
  private volatile Installation installation = Installation.LOCAL;

  // Guarded by this.
  private final List<Watcher> watchers = new ArrayList<>();
  private final StatusHistory history;
  private final StatusEvents statusEvents = new StatusEvents();
  private @Nullable Snapshot last;

  /** Counts polls. A scheduled poll is skipped if another has started since. */
  private long pollCount;

  private boolean closed;

  /**
   * Creates an instance.
   *
   * @param meters creates traffic meters, each of which reports the traffic since its previous call
   * @param audit receives the events that this balancer detects by polling, not those of nodes
   */
  public ClusterWatch(
      KvService service,
      ClusterMonitor monitor,
      Timer timer,
      LongSupplier wallMillis,
      Supplier<Supplier<Traffic>> meters,
      Consumer<ClusterEvent> audit) {
    this.service = service;
    this.monitor = monitor;
    this.timer = timer;
    this.polls = timer.tasks().named("cluster-view");
    this.wallMillis = wallMillis;
    this.traffic = meters.get();
    this.history = new StatusHistory(meters.get());
    this.audit = audit;
  }

  /**
   * The cluster's status and this balancer's traffic at one moment.
   *
   * @param diagnosis names no keys, because all readers share it, and so does the readiness probe
   * @param placement the planner's plan, or null if there are no watchers, or the metadata has not
   *     been read yet
   * @param restartingNode the id of the node in a rolling restart, or 0 if there is none
   */
  public record Snapshot(
      ClusterView cluster,
      Diagnosis diagnosis,
      Traffic traffic,
      @Nullable PlacementReport placement,
      int restartingNode) {}

  /** Sets the single listener of each polled view. Must be called before {@link #start}. */
  public void onView(Consumer<ClusterView> listener) {
    viewListener = listener;
  }

  /** Sets the source of the quotas in each view. Must be called before {@link #start}. */
  public void setQuotaSource(Supplier<List<QuotaStatus>> source) {
    quotas = source;
  }

  /** Sets the source of the balancers in each view. Must be called before {@link #start}. */
  public void setBalancerSource(Supplier<List<BalancerSummary>> source) {
    balancers = source;
  }

  /** This method must be called before {@link #start}. */
  public void setInstallation(Installation known) {
    installation = known;
  }

  /** Diagnoses a view for a reader, with the remedies of this cluster's installation. */
  public Diagnosis diagnose(ClusterView view, Permissions reader) {
    return VisibleQuotas.of(view.quotas(), reader).forDiagnosis(view).diagnosis(installation);
  }

  public Installation installation() {
    return installation;
  }

  public VisibleQuotas quotas(Permissions reader) {
    return VisibleQuotas.of(quotas.get(), reader);
  }

  public void start() {
    poll();
  }

  /** Updates the copy of the metadata group's topology records. */
  public void updateMetadata(MetaCopy copy) {
    metadata = copy;
  }

  /** Fetches a fresh view from all nodes that are registered in the topology. */
  public CompletableFuture<ClusterView> fetchView(ClusterMonitor statusMonitor) {
    MetaCopy copy = metadata;
    ClusterState current = state;
    if (copy != null && (current == null || current.revision() != copy.revision())) {
      current = ClusterState.of(copy).orElse(null);
      state = current;
    }
    return statusMonitor
        .fetchRegistered(service.groups(), current)
        .thenApply(view -> view.withQuotas(quotas.get()).withBalancers(balancers.get()));
  }

  /** Returns the progress of topology changes at the last poll, once the metadata is read. */
  public synchronized Optional<Overview.Progress> progress() {
    return Optional.ofNullable(last)
        .map(snapshot -> snapshot.cluster().overview())
        .map(Overview::progress);
  }

  /** Returns the cluster's sites (geographic locations) as of the last poll. */
  public synchronized List<Site> sites() {
    return last == null ? List.of() : last.cluster().sites();
  }

  /** Returns the round-trip times between each two zones, as of the last poll. */
  public synchronized List<SiteRoundTrip> roundTrips() {
    return last == null ? List.of() : last.cluster().roundTrips();
  }

  /** The diagnosis from the last poll; empty before the first. */
  public synchronized Optional<Diagnosis> diagnosis() {
    return Optional.ofNullable(last).map(Snapshot::diagnosis);
  }

  /** Whether the disk of a group's leader was full at the last poll. */
  public synchronized boolean isDiskFull(int group) {
    return Optional.ofNullable(last)
        .flatMap(snapshot -> snapshot.cluster().group(group))
        .map(ClusterView.Group::leader)
        .filter(leader -> leader.node().status().getDiskFull())
        .isPresent();
  }

  /** Changes that a watcher has not seen yet. The snapshot is null if there is no newer one. */
  public record Update(@Nullable Snapshot snapshot, List<Feed.Item> items) {
    public Update {
      items = List.copyOf(items);
    }
  }

  /** A subscription; must be closed. */
  public final class Watcher implements AutoCloseable {
    // Guarded by the enclosing instance.
    private @Nullable Snapshot pendingSnapshot;
    private long lastEventId;
    private final List<StatusSample> initialHistory;

    private Watcher(long lastEventId, @Nullable Snapshot first, List<StatusSample> initialHistory) {
      this.lastEventId = lastEventId;
      this.pendingSnapshot = first;
      this.initialHistory = initialHistory;
    }

    /** The status history before the subscription, oldest first. */
    public List<StatusSample> initialHistory() {
      return initialHistory;
    }

    /**
     * Waits for changes, or returns empty once the watch or this watcher is closed. A slow watcher
     * misses snapshots, but no event that the feed still holds.
     */
    public Optional<Update> next() throws InterruptedException {
      synchronized (ClusterWatch.this) {
        while (isOpen() && pendingSnapshot == null && eventFeed.lastId() <= lastEventId) {
          ClusterWatch.this.wait();
        }
        if (!isOpen()) {
          return Optional.empty();
        }
        Update update = new Update(pendingSnapshot, eventFeed.after(lastEventId));
        lastEventId = eventFeed.lastId();
        pendingSnapshot = null;
        return Optional.of(update);
      }
    }

    private boolean isOpen() {
      return !closed && watchers.contains(this);
    }

    @Override
    public void close() {
      synchronized (ClusterWatch.this) {
        watchers.remove(this);
        ClusterWatch.this.notifyAll();
      }
    }
  }

  /**
   * Subscribes to updates after the given event id, which is 0 if none was seen. Returns empty if
   * there are too many watchers or this object is closed.
   */
  public Optional<Watcher> watch(long lastEventId) {
    Watcher watcher;
    boolean isFirst;
    synchronized (this) {
      if (closed || watchers.size() >= MAX_WATCHERS) {
        return Optional.empty();
      }
      // The first watcher does not get the last snapshot, which is stale. A new poll starts now.
      isFirst = watchers.isEmpty();
      watcher =
          new Watcher(
              lastEventId > eventFeed.lastId() ? 0 : lastEventId,
              isFirst ? null : last,
              history.samples());
      watchers.add(watcher);
    }
    if (isFirst) {
      var _ = traffic.get(); // resets the meter, so that the next snapshot covers only new traffic
      poll();
    }
    return Optional.of(watcher);
  }

  /** Adds an event of this balancer to the feed. */
  public void publishEvent(
      Kind kind, Severity severity, @Nullable String group, @Nullable String node, String text) {
    addEvent(new ClusterEvent(wallMillis.getAsLong(), kind, severity, group, node, 0, text), null);
  }

  /** Adds an event whose text is only for those who may see the quota on these keys. */
  public void publishQuotaChange(KeyInterval keys, String text) {
    long nowMillis = wallMillis.getAsLong();
    addEvent(new ClusterEvent(nowMillis, Kind.TOPOLOGY, Severity.INFO, null, null, 0, text), keys);
  }

  private synchronized void addEvent(ClusterEvent event, @Nullable KeyInterval quota) {
    if (eventFeed.add(event, quota)) {
      notifyAll();
    }
  }

  private void poll() {
    long pollNumber;
    synchronized (this) {
      if (closed) {
        return;
      }
      pollNumber = ++pollCount;
    }
    var _ =
        polls
            .start(() -> fetchView(monitor).thenAccept(this::publish))
            .whenComplete((_, _) -> timer.after(intervalNanos(), () -> pollIfLatest(pollNumber)));
  }

  private synchronized boolean isWatched() {
    return !watchers.isEmpty();
  }

  private long intervalNanos() {
    return isWatched() ? INTERVAL_NANOS : IDLE_INTERVAL_NANOS;
  }

  private void pollIfLatest(long pollNumber) {
    synchronized (this) {
      if (pollNumber != pollCount) {
        return;
      }
    }
    poll();
  }

  private void publish(ClusterView cluster) {
    Diagnosis diagnosis = diagnose(cluster, Permissions.NONE);
    ClusterState current = state;
    PlacementReport placement =
        current != null && current.featureLevel() >= Levels.MINIMUM && isWatched()
            ? PlacementReport.of(current, cluster.reports(), cluster.atMillis())
            : null;
    int restartingNode =
        current == null ? 0 : current.restart(cluster.atMillis()).map(Restart::getNode).orElse(0);
    List<ClusterEvent> observedEvents = new ArrayList<>();
    synchronized (this) {
      Snapshot snapshot =
          new Snapshot(cluster, diagnosis, traffic.get(), placement, restartingNode);
      for (ClusterEvent event : cluster.events()) {
        if (eventFeed.add(event) && event.kind().isObservedExternally()) {
          observedEvents.add(event);
        }
      }
      statusEvents.compare(cluster, diagnosis, eventFeed::add);
      history.add(cluster, diagnosis);
      last = snapshot;
      watchers.forEach(watcher -> watcher.pendingSnapshot = snapshot);
      notifyAll();
    }
    observedEvents.forEach(audit);
    viewListener.accept(cluster);
  }

  @Override
  public synchronized void close() {
    closed = true;
    polls.close();
    notifyAll();
  }
}
