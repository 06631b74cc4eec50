package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.control.balancers.BalancerRoster;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.load.LoadAggregatorCalls;
import dev.flotilla.control.load.LoadSources;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.NearlyFullLimits;
import dev.flotilla.control.load.RecentRefusals;
import dev.flotilla.control.load.SlowEntries;
import dev.flotilla.control.load.SlowReport;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.proto.load.v1.LimitRefusal;
import dev.flotilla.proto.load.v1.LoadKind;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import dev.flotilla.proto.load.v1.LoadSummary;
import dev.flotilla.proto.load.v1.NearlyFullLimit;
import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects this balancer's workload statistics and slow log, and builds cluster-wide reports. Every
 * second, the balancer posts its statistics to aggregators that run on the nodes of the metadata
 * group, and receives the totals of the other balancers in return. Thread-safe.
 */
public final class ClusterLoad implements OperationListener, AutoCloseable {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long a stopping balancer waits for the aggregators to acknowledge its final report. */
  private static final long FINAL_REPORT_TIMEOUT_MILLIS = 300;

  /** The per-second totals to keep. The dashboard's history samples them every five seconds. */
  private static final int RECENT_SECONDS = 6;

  private static final int MAX_COMMAND_CHARS = 40;
  private static final int MAX_ERROR_CHARS = 300;

  /** One second's calls, bytes and time across all balancers, by protocol and by group. */
  private record SecondTotals(long atNanos, LoadTable totals) {}

  final LoadCounter counter;
  final SlowLog slowLog;
  private final RedisSlowLog redisSlowLog = new RedisSlowLog();

  private final KvService cluster;
  private final RouterEnvironment environment;
  private final PeriodicTask reportTask;
  private final AggregatorClient aggregators;
  private final SlowLogSettings slowLogSettings;
  private final RecentRefusals limitRefusals;
  private final InstantSource clock;

  /** A random id that distinguishes a restarted balancer from its predecessor. */
  private final long incarnation;

  /**
   * This balancer's display name. The id adds the listen address to make the name unique. Both are
   * empty until {@link #start}, when the port is known.
   */
  private volatile String name = "";

  private volatile String id = "";
  private volatile double directClientRate;
  private volatile Supplier<BalancerRoster> roster = () -> BalancerRoster.EMPTY;
  private volatile @Nullable LimitMonitor limits;
  private volatile List<NearlyFullLimit> ownNearlyFull = List.of();

  // Guarded by this.
  private final Deque<SecondTotals> recent = new ArrayDeque<>();
  private boolean closed;

  /**
   * Creates an instance.
   *
   * @param cluster used only to look up groups, slots and leaders
   * @param meta the metadata group's store, or null if the cluster has no such group
   * @param environment provides the timer, on which aggregation runs a few milliseconds per second
   */
  public ClusterLoad(
      KvService cluster,
      @Nullable MetaStore meta,
      LoadAggregatorCalls calls,
      RouterEnvironment environment,
      InstantSource clock) {
    this.cluster = cluster;
    this.environment = environment;
    this.clock = clock;
    this.reportTask = environment.task("load");
    this.counter = new LoadCounter(environment.random(), now());
    this.slowLog = new SlowLog(() -> name, clock);
    this.aggregators = new AggregatorClient(calls, environment.ticker()::nanoTime);
    this.slowLogSettings = new SlowLogSettings(slowLog, meta);
    this.limitRefusals = new RecentRefusals(environment.ticker()::nanoTime);
    this.incarnation = environment.random().nextLong();
  }

  private long now() {
    return environment.ticker().nanoTime();
  }

  @Override
  public void onOperationEnd(OperationRecord operation) {
    counter.onOperationEnd(operation);
    slowLog.onOperationEnd(operation);
  }

  /** Records a Redis command that was refused because it exceeded a limit. */
  public void limitExceeded(String limit, String command, ByteString key, String error) {
    limitRefusals.add(
        LimitRefusal.newBuilder()
            .setLimit(limit)
            .setCommand(command.substring(0, Math.min(command.length(), MAX_COMMAND_CHARS)))
            .setKey(LoadTable.truncateName(key))
            .setError(error.substring(0, Math.min(error.length(), MAX_ERROR_CHARS)))
            .setBalancer(name)
            .build());
  }

  /** Returns the recent refusals of all balancers, redacted for the reader. Does not block. */
  public List<LimitRefusal> limitRefusals(Permissions reader) {
    List<LimitRefusal> shared =
        aggregators.latest().map(LoadPostReply::getRefusalsList).orElse(List.of());
    return RecentRefusals.merge(List.of(shared, limitRefusals.list())).stream()
        .map(refusal -> KeyNames.redact(reader, refusal))
        .toList();
  }

  /** Sets the source of the registered balancers, so that a removed one is not missed. */
  public void setRoster(Supplier<BalancerRoster> source) {
    roster = source;
  }

  /** Samples these limits for every report from now on. */
  public void monitor(LimitMonitor own) {
    limits = own;
  }

  /** Returns the monitor of this balancer's limits, if there is one. */
  public Optional<LimitMonitor> limits() {
    return Optional.ofNullable(limits);
  }

  /**
   * Returns the limits that are nearly full at any balancer. Like {@link #top}, it names callers to
   * every reader. This method does not block.
   */
  public List<NearlyFullLimit> nearlyFull() {
    Stream<NearlyFullLimit> others =
        aggregators.latest().stream().flatMap(reply -> reply.getNearlyFullList().stream());
    return NearlyFullLimits.merge(Stream.concat(ownNearlyFull.stream(), others));
  }

  public SlowLogSettings slowLogSettings() {
    return slowLogSettings;
  }

  /** Returns whether another balancer is known, even one that has stopped reporting ("missing"). */
  public boolean hasOtherBalancers() {
    return aggregators
        .latest()
        .filter(reply -> reply.getReportingCount() + reply.getMissingCount() > 0)
        .isPresent();
  }

  /** Returns this balancer's own operation rate during the last second. */
  public long perSecond(CallerProtocol protocol) {
    return Math.round(counter.latest(protocol));
  }

  /** Updates the request rate of clients that connect to the nodes directly. */
  public void updateDirectClientRate(ClusterView view) {
    directClientRate =
        view.nodes().stream()
            .filter(ClusterView.Node::answers)
            .mapToDouble(node -> node.status().getHealth().getDirectRequestsPerSecond())
            .sum();
  }

  /**
   * Starts posting reports until this object is closed. The listen address distinguishes balancers
   * with the same name.
   */
  public void start(String ownName, String address) {
    name = ownName;
    id = ownName + " " + address;
    scheduleReport();
  }

  private void scheduleReport() {
    environment
        .timer()
        .after(
            SECOND_NANOS,
            () -> {
              if (!isClosed()) {
                reportTask.run(this::collectAndReport);
                scheduleReport();
              }
            });
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  private void collectAndReport() {
    // The slow log accepts only a limited number of entries per second.
    slowLog.resetRateLimit();
    ownNearlyFull = limits().map(own -> own.sample(now(), clock.millis())).orElse(List.of());
    LoadSummary latest =
        counter
            .collect(cluster.slots(), now())
            .toProto(LoadKind.LOAD_KIND_PROTOCOL, LoadKind.LOAD_KIND_GROUP);
    LoadTable totals = new LoadTable();
    totals.add(latest);
    aggregators.latest().ifPresent(reply -> totals.add(reply.getOthers()));
    // A report has the rates of the last second (latest), and of the last ten seconds (window).
    LoadSummary window = counter.window().toProto();
    synchronized (this) {
      if (recent.size() == RECENT_SECONDS) {
        recent.removeFirst();
      }
      recent.add(new SecondTotals(now(), totals));
      if (!closed) { // no report may follow the final one
        var _ = post(LoadPost.newBuilder().setLatest(latest).setWindow(window));
      }
    }
  }

  private CompletableFuture<?> post(LoadPost.Builder post) {
    Layout layout = cluster.layout();
    SlowLog.Content log = slowLog.content();
    post.setClusterId(layout.clusterId())
        .setBalancer(id)
        .setName(name)
        .setIncarnation(incarnation)
        .addAllRefusals(limitRefusals.list())
        .addAllNearlyFull(ownNearlyFull)
        .setSettings(log.settings());
    return aggregators.post(AggregatorClient.addresses(layout), post.build(), log.entries());
  }

  /** Returns a supplier of the average load since its previous call, over at least a second. */
  public Supplier<RecentLoad> recentLoadSupplier() {
    AtomicLong lastNanos = new AtomicLong(now());
    return () -> averageSince(lastNanos.getAndSet(now()));
  }

  private synchronized RecentLoad averageSince(long nanos) {
    long newer = recent.stream().filter(second -> second.atNanos - nanos > 0).count();
    long count = Math.max(1, newer);
    LoadTable mean = new LoadTable();
    recent.reversed().stream().limit(count).forEach(second -> mean.add(second.totals, 1.0 / count));
    Optional<LoadPostReply> others = aggregators.latest();
    return RecentLoad.of(
        mean,
        directClientRate,
        others
            .map(reply -> sources(reply.getReportingList(), reply.getMissingList()))
            .orElseGet(this::localOnlySources));
  }

  private LoadSources sources(List<String> others, List<String> missing) {
    List<String> names = Stream.concat(Stream.of(name), others.stream().sorted()).toList();
    List<String> unresponsive =
        missing.stream().filter(each -> isExpected(each, names.size())).sorted().toList();
    return new LoadSources(
        names,
        unresponsive,
        unresponsive.isEmpty()
            ? ""
            : "The load of %s is missing, because no report comes from there."
                .formatted(String.join(", ", unresponsive)));
  }

  /**
   * Returns whether a silent balancer may still be registered. Reports name a balancer by its
   * machine and its listen port, of which the roster has only the machine.
   */
  private boolean isExpected(String silent, int reporting) {
    BalancerRoster known = roster.get();
    return known.all().isEmpty()
        || (known.all().size() > reporting
            && known.all().stream().anyMatch(each -> silent.startsWith(each.getMachine() + ":")));
  }

  /** Explains why only this balancer's load is known. */
  private LoadSources localOnlySources() {
    String reason =
        cluster.layout().groups().stream().noneMatch(GroupView::isMeta)
            ? "the cluster has no group meta"
            : "no node of meta has answered it";
    return new LoadSources(
        List.of(name), List.of(), "This is the load of one balancer, because " + reason + ".");
  }

  private CompletableFuture<Optional<LoadOfBalancers>> readOthers() {
    return aggregators.read(
        LoadQuery.newBuilder().setClusterId(cluster.layout().clusterId()).setBalancer(id).build());
  }

  private LoadSources sources(Optional<LoadOfBalancers> others) {
    return others
        .map(read -> sources(read.getReportingList(), read.getMissingList()))
        .orElseGet(this::localOnlySources);
  }

  /**
   * Reports the busiest keys, commands and users of the cluster, with the key names that the reader
   * may see. The future completes normally within a few seconds.
   */
  public CompletableFuture<TopReport> top(Permissions reader, int rows) {
    LoadTable all = counter.window();
    return readOthers()
        .thenApply(others -> {
          others.ifPresent(read -> all.add(read.getOthers()));
          return new TopReports(all, new KeyNames(reader, cluster), rows)
              .report(directClientRate, sources(others));
        });
  }

  /**
   * The merged slow log of all balancers, newest first. The entries are not redacted, and may
   * contain keys that the caller is not permitted to see.
   */
  public record MergedSlowLog(
      SlowSettings slowLogSettings, List<SlowEntry> entries, LoadSources sources) {}

  /** Fetches the merged slow log. The future completes normally within a few seconds. */
  public CompletableFuture<MergedSlowLog> fetchSlowLog() {
    return readOthers()
        .thenApply(others -> {
          SlowLog.Content own = slowLog.content();
          SlowEntries all = new SlowEntries();
          all.applySettings(own.settings());
          own.entries().forEach(all::add);
          others
              // The generation counts the resets of the slow log. Ignore entries from before the
              // last reset.
              .filter(read -> read.getSlowGeneration() >= own.settings().getGeneration())
              .ifPresent(read -> read.getSlowList().forEach(all::add));
          return new MergedSlowLog(own.settings(), all.oldestFirst().reversed(), sources(others));
        });
  }

  /** Fetches the Redis commands of the merged slow log, newest first. */
  public CompletableFuture<List<RedisSlowLog.Numbered>> fetchRedisSlowLog() {
    return fetchSlowLog()
        .thenApply(
            all -> redisSlowLog.update(all.slowLogSettings(), all.entries().reversed(), name));
  }

  /** Fetches the merged slow log as a report that is redacted for the reader. */
  public CompletableFuture<SlowReport> fetchSlowLog(Permissions reader, int entries) {
    return fetchSlowLog()
        .thenApply(all -> new SlowReports(new KeyNames(reader, cluster)).build(all, entries));
  }

  @Override
  public void close() {
    CompletableFuture<?> finalReport;
    synchronized (this) {
      closed = true;
      finalReport =
          id.isEmpty() ? CompletableFuture.allOf() : post(LoadPost.newBuilder().setLeaving(true));
    }
    reportTask.close();
    slowLogSettings.close();
    finalReport.completeOnTimeout(null, FINAL_REPORT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS).join();
  }
}
