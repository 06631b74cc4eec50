package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.load.LoadBoardCalls;
import dev.flotilla.control.load.LoadSources;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.RecentRefusals;
import dev.flotilla.control.load.SlowEntries;
import dev.flotilla.control.load.SlowReport;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.load.v1.LimitRefusal;
import dev.flotilla.proto.load.v1.LoadKind;
import dev.flotilla.proto.load.v1.LoadOfBalancers;
import dev.flotilla.proto.load.v1.LoadPost;
import dev.flotilla.proto.load.v1.LoadPostReply;
import dev.flotilla.proto.load.v1.LoadQuery;
import dev.flotilla.proto.load.v1.LoadSummary;
import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import dev.flotilla.proto.task.PeriodicTask;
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

/** Counts this balancer's operations, shares them, and reports those of all. Thread-safe. */
public final class ClusterLoad implements OperationListener, AutoCloseable {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A balancer that stops waits so long for the nodes to hear of it. */
  private static final long LEAVING_MILLIS = 300;

  /** The overview's history asks every five seconds. */
  private static final int RECENT_SECONDS = 6;

  private static final int MAX_COMMAND_CHARS = 40;
  private static final int MAX_ERROR_CHARS = 300;

  private record Second(long atNanos, LoadTable totals) {}

  final LoadCounter counter;
  final SlowLog slow;

  private final KvService cluster;
  private final RouterEnvironment environment;
  private final PeriodicTask posts;
  private final BoardLinks boards;
  private final SlowLogSettings settings;
  private final RecentRefusals refusals;
  private final long incarnation;

  /** Both are empty until it starts, because only then is its port known. */
  private volatile String name = "";

  private volatile String id = "";
  private volatile double directPerSecond;

  // Guarded by this.
  private final Deque<Second> recent = new ArrayDeque<>();
  private boolean closed;

  /**
   * @param cluster for its layout and leaders only
   * @param meta null in a cluster without that group
   * @param environment its timer is busy for some milliseconds of each second
   */
  public ClusterLoad(
      KvService cluster,
      @Nullable MetaStore meta,
      LoadBoardCalls calls,
      RouterEnvironment environment,
      InstantSource clock) {
    this.cluster = cluster;
    this.environment = environment;
    this.posts = environment.task("load");
    this.counter = new LoadCounter(environment.random(), now());
    this.slow = new SlowLog(() -> name, clock);
    this.boards = new BoardLinks(calls, environment.ticker()::nanoTime);
    this.settings = new SlowLogSettings(slow, meta, () -> cluster.layout().level());
    this.refusals = new RecentRefusals(environment.ticker()::nanoTime);
    this.incarnation = environment.random().nextLong();
  }

  private long now() {
    return environment.ticker().nanoTime();
  }

  @Override
  public void ended(OperationRecord operation) {
    counter.ended(operation);
    slow.ended(operation);
  }

  /** Records a Redis command that was refused because it exceeded a limit. */
  public void limitExceeded(String limit, String command, ByteString key, String error) {
    refusals.add(
        LimitRefusal.newBuilder()
            .setLimit(limit)
            .setCommand(command.substring(0, Math.min(command.length(), MAX_COMMAND_CHARS)))
            .setKey(LoadTable.cut(key))
            .setError(error.substring(0, Math.min(error.length(), MAX_ERROR_CHARS)))
            .setBalancer(name)
            .build());
  }

  /** The recent refusals of all balancers, as the reader may see them. Never waits. */
  public List<LimitRefusal> refusals(Permissions reader) {
    List<LimitRefusal> shared =
        boards.latest().map(LoadPostReply::getRefusalsList).orElse(List.of());
    return RecentRefusals.merge(List.of(shared, refusals.list())).stream()
        .map(refusal -> KeyNames.redact(reader, refusal))
        .toList();
  }

  public SlowLogSettings settings() {
    return settings;
  }

  /** Whether another balancer has reported its load lately. */
  public boolean knowsOthers() {
    return boards
        .latest()
        .filter(reply -> reply.getReportingCount() + reply.getMissingCount() > 0)
        .isPresent();
  }

  /** Of this balancer alone, in the last second. */
  public long perSecond(CallerProtocol protocol) {
    return Math.round(counter.latest(protocol));
  }

  /** Takes what the nodes say of the clients that pass no balancer. */
  public void learn(ClusterView view) {
    directPerSecond =
        view.nodes().stream()
            .filter(ClusterView.Node::answers)
            .mapToDouble(node -> node.status().getHealth().getDirectRequestsPerSecond())
            .sum();
  }

  /**
   * Runs until it is closed.
   *
   * @param ownName as in {@code host:8080}
   * @param address that it listens on, which tells two balancers of the same name apart
   */
  public void start(String ownName, String address) {
    name = ownName;
    id = ownName + " " + address;
    awaitSecond();
  }

  private void awaitSecond() {
    environment
        .timer()
        .after(
            SECOND_NANOS,
            () -> {
              if (!isClosed()) {
                posts.run(this::endSecond);
                awaitSecond();
              }
            });
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  private void endSecond() {
    slow.beginSecond();
    LoadSummary latest =
        counter
            .collect(cluster.slots(), now())
            .toProto(LoadKind.LOAD_KIND_PROTOCOL, LoadKind.LOAD_KIND_GROUP);
    LoadTable totals = new LoadTable();
    totals.add(latest);
    boards.latest().ifPresent(reply -> totals.add(reply.getOthers()));
    LoadSummary window = counter.window().toProto();
    synchronized (this) {
      if (recent.size() == RECENT_SECONDS) {
        recent.removeFirst();
      }
      recent.add(new Second(now(), totals));
      if (!closed) { // no post may follow the last
        var _ = post(LoadPost.newBuilder().setLatest(latest).setWindow(window));
      }
    }
  }

  private CompletableFuture<?> post(LoadPost.Builder post) {
    Layout layout = cluster.layout();
    SlowLog.Content log = slow.content();
    post.setClusterId(layout.clusterId())
        .setBalancer(id)
        .setName(name)
        .setIncarnation(incarnation)
        .addAllRefusals(refusals.list())
        .setSettings(log.settings());
    return boards.post(BoardLinks.addresses(layout), post.build(), log.entries());
  }

  /** Each call of the meter gives the load since the one before, and at least the last second. */
  public Supplier<RecentLoad> meter() {
    AtomicLong lastNanos = new AtomicLong(now());
    return () -> since(lastNanos.getAndSet(now()));
  }

  private synchronized RecentLoad since(long nanos) {
    long newer = recent.stream().filter(second -> second.atNanos - nanos > 0).count();
    long count = Math.max(1, newer);
    LoadTable mean = new LoadTable();
    recent.reversed().stream().limit(count).forEach(second -> mean.add(second.totals, 1.0 / count));
    Optional<LoadPostReply> others = boards.latest();
    return RecentLoad.of(
        mean,
        directPerSecond,
        others
            .map(reply -> sources(reply.getReportingList(), reply.getMissingList()))
            .orElseGet(this::alone));
  }

  private LoadSources sources(List<String> others, List<String> missing) {
    List<String> names = Stream.concat(Stream.of(name), others.stream().sorted()).toList();
    List<String> silent = missing.stream().sorted().toList();
    return new LoadSources(
        names,
        silent,
        silent.isEmpty()
            ? ""
            : "The load of %s is missing, because no report comes from there."
                .formatted(String.join(", ", silent)));
  }

  private LoadSources alone() {
    Layout layout = cluster.layout();
    String reason;
    if (layout.groups().stream().noneMatch(GroupView::isMeta)) {
      reason = "the cluster has no group meta";
    } else if (layout.level() < Levels.V0_5) {
      reason = "balancers share their load only after flotilla upgrade finalize";
    } else {
      reason = "no node of meta has answered it";
    }
    return new LoadSources(
        List.of(name), List.of(), "This is the load of one balancer, because " + reason + ".");
  }

  private CompletableFuture<Optional<LoadOfBalancers>> readOthers() {
    return boards.read(
        LoadQuery.newBuilder().setClusterId(cluster.layout().clusterId()).setBalancer(id).build());
  }

  private LoadSources sources(Optional<LoadOfBalancers> others) {
    return others
        .map(read -> sources(read.getReportingList(), read.getMissingList()))
        .orElseGet(this::alone);
  }

  /**
   * Completes normally, within a few seconds.
   *
   * @param reader decides which names are shown
   */
  public CompletableFuture<TopReport> top(Permissions reader, int rows) {
    LoadTable all = counter.window();
    return readOthers()
        .thenApply(others -> {
          others.ifPresent(read -> all.add(read.getOthers()));
          return new TopReports(all, new KeyNames(reader, cluster), rows)
              .report(directPerSecond, sources(others));
        });
  }

  /**
   * The slow operations of all balancers. They name keys that the caller may have no right to see.
   *
   * @param entries the newest first
   */
  public record Slow(SlowSettings settings, List<SlowEntry> entries, LoadSources sources) {}

  /** Completes normally, within a few seconds. */
  public CompletableFuture<Slow> slow() {
    return readOthers()
        .thenApply(others -> {
          SlowLog.Content own = slow.content();
          SlowEntries all = new SlowEntries();
          all.follow(own.settings());
          own.entries().forEach(all::add);
          others
              .filter(read -> read.getSlowGeneration() >= own.settings().getGeneration())
              .ifPresent(read -> read.getSlowList().forEach(all::add));
          return new Slow(own.settings(), all.oldestFirst().reversed(), sources(others));
        });
  }

  /** The same for one reader. */
  public CompletableFuture<SlowReport> slow(Permissions reader, int entries) {
    return slow().thenApply(all -> new SlowReports(new KeyNames(reader, cluster)).of(all, entries));
  }

  @Override
  public void close() {
    CompletableFuture<?> left;
    synchronized (this) {
      closed = true;
      left =
          id.isEmpty() ? CompletableFuture.allOf() : post(LoadPost.newBuilder().setLeaving(true));
    }
    posts.close();
    settings.close();
    left.completeOnTimeout(null, LEAVING_MILLIS, TimeUnit.MILLISECONDS).join();
  }
}
