package dev.flotilla.simulation.world;

import com.google.protobuf.ByteString;
import dev.flotilla.client.coordinator.Coordinator;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.cache.CacheEvents;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.common.link.RoundTrip;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The production router (the component that sends each request to its group's leader) of one
 * simulated process (a balancer or a node), with the process's simulated connections and timers. No
 * callback runs while the process is suspended or after it has ended. The process may have read
 * caches ({@link RollCalls}), which are validated by roll calls (ReadIndex-style quorum checks).
 * The router starts from a layout (slot table and group members).
 */
public final class RouterProcess implements Executor {
  /** The interval at which a task polls a suspended process, because a suspension may end early. */
  private static final long SUSPENDED_POLL_NANOS = 20_000_000L;

  private static final long CACHE_BYTES = 1 << 20;
  private static final long MAX_REPLY_DELAY_NANOS = 50_000_000;

  private final class CacheCoverage implements CacheEvents {
    @Override
    public void onHit(int keys) {
      world.coverage().hitIf(keys > 0, CoverageMark.CACHE_HIT);
    }

    @Override
    public void onFallback(int keys) {
      // The cache could not serve the read, and left it to the leader.
      world.coverage().hit(CoverageMark.CACHE_PASSED_READ_ON);
    }

    @Override
    public void onStaleRead(int keys) {
      world.coverage().hit(CoverageMark.STALE_READ_ANSWERED);
    }

    @Override
    public void onSpeculativeRead() {
      // A "guess" is a write's use of a cached record that may be stale. The write's commit
      // validates the record.
      world.coverage().hit(CoverageMark.GUESS_TAKEN);
    }

    @Override
    public void onGroupInvalidated() {
      world.coverage().hit(CoverageMark.CACHE_EMPTIED);
    }
  }

  /**
   * Reports an inflated round-trip time to a cache, so that the cache keeps several roll calls in
   * flight, as it does for nodes in another data center. The reported time is the shortest that
   * counts as remote. The cache would add a long round trip to the age that it allows for stale
   * reads, and that limit should stay unchanged.
   */
  private record InflatedLatency(NodeConnections delegate) implements NodeConnections {
    @Override
    public NodeChannel to(int node) {
      NodeChannel channel = delegate.to(node);
      return new NodeChannel() {
        @Override
        public void command(
            int group,
            ByteString body,
            @Nullable BackgroundKind background,
            int millis,
            Consumer<Reply> onReply) {
          channel.command(group, body, background, millis, onReply);
        }

        @Override
        public void query(
            int group,
            ByteString body,
            ReadConsistency consistency,
            long minIndex,
            @Nullable BackgroundKind background,
            int millis,
            Consumer<Reply> onReply) {
          channel.query(group, body, consistency, minIndex, background, millis, onReply);
        }

        @Override
        public long roundTripNanos() {
          return Math.max(channel.roundTripNanos(), RoundTrip.LOCAL_LIMIT_NANOS);
        }
      };
    }

    @Override
    public void close() {}
  }

  private final class Links implements NodeConnections {
    private final Map<Integer, BalancerLink> byNode = new TreeMap<>();

    @Override
    public BalancerLink to(int node) {
      return byNode.computeIfAbsent(node, _ -> new BalancerLink(world, RouterProcess.this, node));
    }

    @Override
    public void setAddresses(Map<Integer, String> addresses) {
      addresses.forEach((node, address) -> {
        if (!address.equals(Topology.address(node))) {
          throw new Violation(
              "balancers know where the nodes are",
              "%s looks for n%d at %s".formatted(Trace.name(endpoint), node, address));
        }
        to(node);
      });
      // Requests to a node that is no longer listed fail immediately.
      byNode.forEach((node, link) -> link.setInUse(addresses.containsKey(node)));
    }

    @Override
    public void close() {
      byNode.values().forEach(BalancerLink::close);
    }
  }

  private final World world;

  /** The id of this process's node or balancer on the simulated network. */
  private final int endpoint;

  private final Links links = new Links();
  private final RouterEnvironment environment;
  private final Router router;
  private final SplittableRandom random;
  private final RollCallLog rollCallLog;
  private @Nullable RollCalls cache;
  private boolean ended;
  private long suspendedUntilNanos;

  RouterProcess(
      World world,
      int endpoint,
      Layout layout,
      RouterEnvironment.Ticker ticker,
      SplittableRandom random) {
    this.world = world;
    this.endpoint = endpoint;
    this.random = random;
    this.rollCallLog = new RollCallLog(world.coverage());
    this.environment = new RouterEnvironment(ticker, this::after, random);
    // The Coordinator runs the router's two-phase commits.
    this.router =
        new Router(
            layout,
            links,
            environment,
            RouterOptions.defaults(),
            new RouterEvents() {
              @Override
              public void retried(int group, RetryReason reason) {
                world.coverage().hit(CoverageMark.RETRIED);
              }
            },
            Coordinator::new);
  }

  public int endpoint() {
    return endpoint;
  }

  public Router router() {
    return router;
  }

  public RouterEnvironment environment() {
    return environment;
  }

  /**
   * Returns the process's cache, creating it if needed. The router's reads then use the cache too.
   */
  public RollCalls openCache() {
    if (cache == null) {
      RollCalls opened = newCache(this::after);
      router.setReadCaches(task -> execute(() -> task.accept(opened)));
      cache = opened;
    }
    return cache;
  }

  /**
   * Creates an additional cache for the event loop on which the given timer runs its tasks. In a
   * run that tests the caches ({@link World#hasReadCaches}), the cache is sometimes given the wrong
   * leader, which must not make its reads incorrect.
   */
  public RollCalls newCache(RouterEnvironment.Timer loop) {
    IntFunction<GroupView.@Nullable Leader> leaders =
        world.hasReadCaches()
            ? new UnreliableLeaderHints(world, router, random.split())
            : router::leaderOf;
    NodeConnections nodes = world.overlapsRollCalls() ? new InflatedLatency(links) : links;
    return new RollCalls(
        router,
        leaders,
        router.liveness(),
        nodes,
        environmentOn(loop),
        CACHE_BYTES,
        new CacheCoverage());
  }

  private RouterEnvironment environmentOn(RouterEnvironment.Timer loop) {
    return new RouterEnvironment(environment.ticker(), loop, random);
  }

  /** Creates a cache that never knows a leader, so that every read takes the uncached path. */
  public RollCalls disabledCache(RouterEnvironment.Timer loop) {
    return new RollCalls(
        router, _ -> null, router.liveness(), links, environmentOn(loop), 0, CacheEvents.NONE);
  }

  /**
   * Wraps a reply callback with an occasional delay. In production, replies to commands and
   * uncached reads are handled on a different thread than roll-call replies, and may be overtaken
   * by them.
   */
  Consumer<Reply> maybeDelayed(Consumer<Reply> onReply) {
    if (!world.hasReadCaches() || cache == null || random.nextInt(5) > 0) {
      return onReply;
    }
    long delayNanos = random.nextLong(MAX_REPLY_DELAY_NANOS);
    return reply -> after(delayNanos, () -> onReply.accept(reply));
  }

  /**
   * Returns the log of roll calls, which is filled only if the run {@linkplain World#hasReadCaches
   * has caches}.
   */
  public RollCallLog rollCallLog() {
    return rollCallLog;
  }

  /** Returns a client of the metadata group, which the cluster must have. */
  public MetaStore metaStore() {
    return MetaStore.of(router.groups(), router, environment).orElseThrow();
  }

  public boolean hasEnded() {
    return ended;
  }

  /** Delays all timers and replies for the given time. */
  public void suspend(long nanos) {
    suspendedUntilNanos = world.timeline().nowNanos() + nanos;
  }

  /** Returns whether tasks may still be waiting because of {@link #suspend}. */
  public boolean mayHaveDelayedTasks() {
    return suspendedUntilNanos > 0
        && world.timeline().nowNanos() <= suspendedUntilNanos + SUSPENDED_POLL_NANOS;
  }

  /** Runs the task as a separate simulation event. */
  @Override
  public void execute(Runnable task) {
    after(0, task);
  }

  public RouterEnvironment.Cancellable after(long delayNanos, Runnable task) {
    boolean[] cancelled = new boolean[1];
    world
        .timeline()
        .after(
            delayNanos,
            () ->
                whenRunning(() -> {
                  if (!cancelled[0]) {
                    task.run();
                  }
                }));
    return () -> cancelled[0] = true;
  }

  /**
   * Runs the task immediately, defers it while the process is suspended, or drops it if the process
   * has ended.
   */
  void whenRunning(Runnable task) {
    if (ended) {
      return;
    }
    if (world.timeline().nowNanos() < suspendedUntilNanos
        || (Topology.isNode(endpoint) && world.host(endpoint).isPaused())) {
      after(SUSPENDED_POLL_NANOS, task);
    } else {
      task.run();
    }
  }

  void send(int node, Request.Builder request, Consumer<Reply> onReply) {
    links.to(node).send(request, onReply);
  }

  void connectionLost(int node) {
    BalancerLink link = links.byNode.get(node);
    if (link != null) {
      link.reset();
    }
  }

  void end() {
    ended = true;
    links.close();
  }
}
