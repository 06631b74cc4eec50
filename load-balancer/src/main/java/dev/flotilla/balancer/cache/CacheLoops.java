package dev.flotilla.balancer.cache;

import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.cache.CacheEvents;
import dev.flotilla.client.routing.cache.RollCalls;
import dev.flotilla.client.routing.call.ReadCaches;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.common.net.Network;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.Caches;
import dev.flotilla.memory.MemoryPool;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The balancer's read caches, one per event loop. The caches share no state, so a cached read takes
 * no lock and never switches threads. In exchange, each cache gets only a share of the memory, and
 * makes its own roll calls (quorum checks that confirm the leader and return the invalidated keys).
 */
public final class CacheLoops implements ReadCaches, AutoCloseable {
  /**
   * Caps the default count. More loops would speed up only reads, because Redis writes are executed
   * on a single loop, which becomes the bottleneck.
   */
  private static final int MAX_DEFAULT_LOOPS = 8;

  private final List<CacheLoop> all = new ArrayList<>();
  private final List<Runnable> closers = new ArrayList<>();

  /** Returns half of the cores. Scripts, the garbage collector and the kernel need the rest. */
  public static int defaultCount(int cores) {
    return Math.clamp(cores / 2, 1, MAX_DEFAULT_LOOPS);
  }

  /**
   * Creates the caches.
   *
   * @param count the number of the network's loops to use, either 1 or all of them
   * @param shared the router's connections, which are reused if the network has only one loop
   */
  public CacheLoops(
      int count,
      Network network,
      Router router,
      NodeConnections shared,
      RouterEnvironment environment,
      MemoryPool memory,
      CacheEvents events) {
    List<EventLoop> loops = new ArrayList<>();
    network.loops().forEach(loop -> loops.add((EventLoop) loop));
    for (EventLoop loop : count == 1 ? List.of(network.nextLoop()) : loops) {
      NodeConnections nodes = loops.size() == 1 ? shared : connect(router, network.pinnedTo(loop));
      RouterEnvironment confined = CacheLoop.confine(environment, loop);
      long maxBytes = memory.plan().limit(Account.RECORD_CACHE) / count;
      LoopShare share = new LoopShare(memory, loop, maxBytes);
      RollCalls cache =
          new RollCalls(
              router, router::leaderOf, router.liveness(), nodes, confined, maxBytes, events);
      share.cache = cache;
      cache.onResize(share.share::setBytes);
      all.add(new CacheLoop(loop, cache));
    }
  }

  /** Keeps one loop's cache at the size that the pool allows. */
  private static final class LoopShare {
    private final Caches.Share share;
    private final EventLoop loop;
    private final long maxBytes;
    private volatile @Nullable RollCalls cache;

    private boolean isChecking;

    LoopShare(MemoryPool memory, EventLoop loop, long maxBytes) {
      this.maxBytes = maxBytes;
      this.loop = loop;
      this.share = memory.caches().open(Account.RECORD_CACHE, this::execute, this::resize);
    }

    private void execute(Runnable task) {
      try {
        loop.execute(task);
      } catch (RejectedExecutionException closed) {
        cache = null;
      }
    }

    private void resize() {
      RollCalls current = cache;
      if (current == null) {
        return;
      }
      long limit = share.limit();
      current.setLimit(limit);
      // A cache at its limit no longer grows, so it would not learn that there is room again.
      if (limit < maxBytes && !isChecking && !loop.isShuttingDown()) {
        isChecking = true;
        var _ =
            loop.schedule(
                () -> {
                  isChecking = false;
                  resize();
                },
                1,
                TimeUnit.SECONDS);
      }
    }
  }

  /**
   * Opens node connections for one loop, whose addresses follow the layout. They are internal, so
   * nodes omit their requests from the statistics of direct application traffic.
   */
  private NodeConnections connect(Router router, Network network) {
    GrpcConnections connections =
        new GrpcConnections(
            Map.of(), NodeClient.Options.of(router.layout().clusterId()).forInternal(), network);
    closers.add(router.onChange(layout -> connections.setAddresses(addressesOf(layout)))::cancel);
    closers.add(connections::close);
    return connections;
  }

  private static Map<Integer, String> addressesOf(Layout layout) {
    Map<Integer, String> addresses = new TreeMap<>();
    for (GroupView group : layout.groups()) {
      group.members().forEach(member -> addresses.putIfAbsent(member.node(), member.address()));
    }
    return addresses;
  }

  public List<CacheLoop> all() {
    return Collections.unmodifiableList(all);
  }

  /** Runs the task on a loop that has a cache, preferring the calling thread's own loop. */
  @Override
  public void runOnLoop(Consumer<RollCalls> task) {
    for (CacheLoop each : all) {
      if (each.loop().inEventLoop()) {
        task.accept(each.cache());
        return;
      }
    }
    CacheLoop other = all.get((int) (Thread.currentThread().threadId() % all.size()));
    var _ = Network.execute(other.loop(), () -> task.accept(other.cache()));
  }

  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }
}
