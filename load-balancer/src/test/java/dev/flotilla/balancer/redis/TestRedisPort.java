package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.cache.CacheLoop;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.load.LoneLoad;
import dev.flotilla.balancer.view.QuotaWatch;
import dev.flotilla.balancer.watch.FixedLayout;
import dev.flotilla.balancer.watch.KeyFeeds;
import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.cache.CacheEvents;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.RouterGroupCalls;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.DueKeyPage;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.pubsub.StoredChannels;
import dev.flotilla.redis.waiting.Watches;
import dev.flotilla.testing.RespSocket;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;

/**
 * A Redis port on loopback with a manual clock and a stub cluster. Keys are absent by default, and
 * a read of {@code slow} blocks until the test completes it.
 */
final class TestRedisPort implements AutoCloseable {
  final MeterRegistry registry = new SimpleMeterRegistry();
  final List<String> audit = new CopyOnWriteArrayList<>();
  final List<KvRequest> requests = new CopyOnWriteArrayList<>();
  final CompletableFuture<KvAnswer> slow = new CompletableFuture<>();

  // These settings must be made before the first connection.
  AccessControl access = new AccessControl(AccessSource.OPEN, null);
  AuditTrail.Options auditing = AuditTrail.Options.DEFAULT;
  int eventLoops;
  int maxConnections = 400;
  boolean followsValueLimit;
  boolean anonymousSentinel;

  /** If not null, the Sentinel port is opened too. */
  BalancerMembership membership;

  /** If not null, the ports use TLS. */
  Credentials credentials;

  /** The default gives 32 MiB to requests, and as much to overdrafts. */
  long heapBytes = 64 << 20;

  Set<String> proxies = Set.of();

  /** The value of the key {@code large}. */
  volatile ByteString large = ByteString.EMPTY;

  volatile boolean hasReachedCluster = true;

  volatile int level = Levels.NEWEST;

  private final Map<KeyWatch.Listener, KeyInterval> watches = new ConcurrentHashMap<>();
  private final Map<ByteString, ByteString> subscriberCounts =
      new ConcurrentSkipListMap<>(ByteString.unsignedLexicographicalComparator());
  private final AtomicLong revisions = new AtomicLong();
  private final AtomicLong nanos = new AtomicLong();
  private Network network;
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private AdmissionControl gate;
  private LoneLoad lone;
  private RedisHost host;
  private RedisPort port;

  TestRedisPort() {
    this(1);
  }

  TestRedisPort(int eventLoops) {
    this.eventLoops = eventLoops;
  }

  private final class Cluster extends NoGroups {

    @Override
    public CompletableFuture<KvAnswer> execute(KvRequest request, CallOptions options) {
      if (request instanceof KvRequest.Read read
          && read.key().toStringUtf8().startsWith("redis/settings/")) {
        return CompletableFuture.completedFuture(new KvAnswer.Absent(1, 1));
      }
      if (request instanceof KvRequest.ExpiredFieldKeys) {
        return CompletableFuture.completedFuture(
            new KvAnswer.ExpiredFieldKeys(1, 1, DueKeyPage.getDefaultInstance()));
      }
      if (request instanceof KvRequest.Count) {
        KeyspaceCount.Builder count =
            KeyspaceCount.newBuilder().setState(KeyspaceCount.State.STATE_COUNTED);
        count.addDatabasesBuilder().setKeys(42);
        return CompletableFuture.completedFuture(
            new KvAnswer.KeyCounts(1, 1, count.build(), 1, false));
      }
      requests.add(request);
      if (request instanceof KvRequest.Scan scan) {
        return CompletableFuture.completedFuture(
            new KvAnswer.Keys(1, 1, counts(scan.range()), null));
      }
      if (request instanceof KvRequest.Read read) {
        if (read.key().toStringUtf8().endsWith("/large")) {
          return CompletableFuture.completedFuture(
              new KvAnswer.Found(1, 1, 1, large, large.size(), 0, 0));
        }
        return read.key().toStringUtf8().endsWith("/slow")
            ? slow
            : CompletableFuture.completedFuture(new KvAnswer.Absent(1, 1));
      }
      if (request instanceof KvRequest.Txn txn) {
        List<String> read =
            txn.ops().stream().map(op -> op.getRead().getKey().toStringUtf8()).toList();
        KvAnswer answer =
            new KvAnswer.Committed(1, 1, txn.ops().stream().map(this::apply).toList());
        return read.stream().anyMatch(key -> key.endsWith("/slow"))
            ? slow.thenApply(_ -> answer)
            : CompletableFuture.completedFuture(answer);
      }
      return CompletableFuture.completedFuture(new KvAnswer.Written(1, 1, 1, false));
    }

    /** Runs an operation of a transaction. Only the counts of subscribers are stored. */
    private CommandResult apply(Command op) {
      if (op.hasPut()) {
        if (StoredChannels.isCount(op.getPut().getKey())) {
          subscriberCounts.put(op.getPut().getKey(), op.getPut().getValue());
        }
        reportToWatches(op.getPut());
      }
      subscriberCounts.remove(op.getDelete().getKey());
      ByteString key = op.getRead().getKey();
      ByteString value = key.toStringUtf8().endsWith("/large") ? large : subscriberCounts.get(key);
      CommandResult.Builder result = CommandResult.newBuilder();
      return value == null
          ? result.setStatus(Status.STATUS_NOT_FOUND).setClockMillis(1).setAbsentSince(1).build()
          : result.setStatus(Status.STATUS_OK).setValue(value).build();
    }

    private List<KvAnswer.Key> counts(KeyInterval range) {
      return subscriberCounts.entrySet().stream()
          .filter(count -> range.contains(count.getKey()))
          .map(count ->
              new KvAnswer.Key(count.getKey(), 1, count.getValue().size(), 0, count.getValue()))
          .toList();
    }

    /** A subscription takes effect when the balancer's watch sees the marker that it wrote. */
    private void reportToWatches(Put put) {
      Event.Builder event = Event.newBuilder();
      event
          .getKvBuilder()
          .setKey(put.getKey())
          .setValue(put.getValue())
          .setVersion(revisions.incrementAndGet());
      watches.forEach((listener, keys) -> {
        if (keys.contains(put.getKey())) {
          listener.onChanges(List.of(event.build()), new WatchPosition(new TreeMap<>()));
        }
      });
    }

    @Override
    public List<GroupView> groups() {
      List<GroupView.Member> members =
          IntStream.rangeClosed(1, 5).mapToObj(id -> new GroupView.Member(id, "n:" + id)).toList();
      return List.of(
          new GroupView(1, "g1", GroupKind.KV, new GroupView.Leader(1, 1), 1, 1, members));
    }

    @Override
    public Layout layout() {
      return new Layout("test", layout.slots(), layout.groups(), level);
    }

    @Override
    public boolean knowsLevel() {
      return hasReachedCluster;
    }

    private final Layout layout = super.layout();
  }

  /** Takes all memory for large commands, and returns the action that gives it back. */
  Runnable takeMemory() throws IOException {
    MemoryPool pool = gate().memory();
    List<MemoryPool.Reservation> all =
        List.of(pool.open(Account.REQUESTS, "127.0.0.1"), pool.open(Account.LARGE));
    all.forEach(reservation -> reservation.resize(reservation.available()));
    return () -> all.forEach(MemoryPool.Reservation::close);
  }

  RedisPort port() throws IOException {
    if (port == null) {
      network = new Network(eventLoops);
      AuditTrail trail = new AuditTrail(auditing, audit::add, registry);
      ThreadTimer timer = new ThreadTimer("test-timer");
      open.push(trail);
      open.push(timer::close);
      int valueBytes = followsValueLimit ? 4 << 20 : 1 << 20;
      AdmissionLimits limits =
          new AdmissionLimits(
              4_096,
              valueBytes,
              followsValueLimit,
              valueBytes,
              MemoryPlan.forHeap(heapBytes),
              Duration.ofSeconds(5));
      Cluster cluster = new Cluster();
      gate =
          new AdmissionControl(
              cluster,
              limits,
              new AdmissionQueue(new Liveness(nanos::get), timer::after, () -> 0),
              access,
              trail,
              registry);
      RouterEnvironment environment = new RouterEnvironment(nanos::get, timer, new Random(1));
      // This layout has no groups, so a watch starts immediately.
      KeyFeeds feeds =
          new KeyFeeds(
              (_, _) -> new CompletableFuture<>(),
              new FixedLayout(new Layout("test", cluster.layout().slots(), List.of())),
              environment,
              network.nextLoop(),
              gate.memory());
      HttpOptions listen =
          new HttpOptions("127.0.0.1", 0, Set.of(), proxies, Duration.ofSeconds(30), credentials);
      lone = new LoneLoad(cluster);
      ClusterLoad load = lone.load;
      gate.recorder().addListener(load);
      // No router is needed, because no group is queried without a quota.
      QuotaWatch quotas = new QuotaWatch(new RouterGroupCalls(null), environment);
      Watches recorded =
          (keys, from, filter, listener) -> {
            watches.put(listener, keys);
            return feeds.watch(keys, from, filter, listener);
          };
      host = new RedisHost(cluster, recorded, environment, gate, load, "test", quotas, membership);
      List<CacheLoop> loops = new ArrayList<>();
      for (int i = 0; i < eventLoops; i++) {
        EventLoop loop = network.nextLoop();
        RouterEnvironment confined = CacheLoop.confine(environment, loop);
        // The cache knows no leader, so every read falls through to the engine.
        NodeConnections none =
            new GrpcConnections(Map.of(), NodeClient.Options.of("test"), network);
        loops.add(
            new CacheLoop(
                loop,
                new RollCalls(
                    new FixedLayout(cluster.layout()),
                    _ -> null,
                    new Liveness(nanos::get),
                    none,
                    confined,
                    1 << 20,
                    CacheEvents.NONE)));
      }
      port =
          RedisPort.start(
              new RedisOptions(
                  listen,
                  listen,
                  membership == null ? null : listen,
                  anonymousSentinel,
                  maxConnections),
              host,
              loops,
              registry);
      open.push(port);
      // Connections get loops round-robin. With several loops, the first three connections avoid
      // the engine's loop.
      assertThat(network.nextLoop()).isSameAs(loops.getFirst().loop());
    }
    return port;
  }

  CommandTable commands() throws IOException {
    RedisClients clients = port().clients();
    try (WorkerThreads workers = WorkerThreads.start()) {
      return new CommandService(host, clients, workers, port.port()).table();
    }
  }

  LoneLoad lone() {
    return lone;
  }

  AdmissionControl gate() {
    return gate;
  }

  RespSocket connect() throws IOException {
    return connect(new Socket());
  }

  RespSocket connect(Socket socket) throws IOException {
    RespSocket client = new RespSocket(socket, port().port());
    open.push(client);
    return client;
  }

  RespSocket connectToSentinel() throws IOException {
    RespSocket client = new RespSocket(new Socket(), port().lastPort());
    open.push(client);
    return client;
  }

  /** Moves the clock, with a check of the connections after each second. */
  void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
      port.checkTimeouts();
    }
  }

  /** Acts on the oldest connection, as the engine would. */
  void onConnection(Consumer<ClientConnection> action) {
    onLoopOf(clients().getFirst(), action);
  }

  /** The connected clients, the oldest first. */
  List<RedisClient> clients() {
    return port.clients().collect(client -> client).join();
  }

  static void onLoopOf(RedisClient client, Consumer<ClientConnection> action) {
    client.loop.eventLoop.submit(() -> action.accept(client.connection)).syncUninterruptibly();
  }

  /** How many writes of keys have reached the cluster. */
  long writtenKeys() {
    return requests.stream()
        .mapToLong(request ->
            request instanceof KvRequest.Txn txn
                ? txn.ops().stream().filter(op -> op.hasPut()).count()
                : request instanceof KvRequest.Write ? 1 : 0)
        .sum();
  }

  double dropped(String reason) {
    return registry.counter("flotilla_redis_dropped_connections", "reason", reason).count();
  }

  double gauge(String name) {
    return registry.get(name).gauge().value();
  }

  static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2))
        .atMost(Duration.ofSeconds(30))
        .until(condition);
  }

  @Override
  public void close() throws Exception {
    slow.complete(new KvAnswer.Absent(1, 1));
    for (AutoCloseable each : open) {
      each.close();
    }
    if (network != null) {
      network.close();
    }
  }
}
