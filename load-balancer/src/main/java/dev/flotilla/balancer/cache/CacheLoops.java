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
import dev.flotilla.net.Network;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The event loops that answer reads. They share nothing, so a cached read takes no lock and never
 * changes its thread. In return each has only its part of the memory, and calls the roll itself.
 */
public final class CacheLoops implements ReadCaches, AutoCloseable {
  /** Beyond that, the lanes' one loop is the limit for all but reads. */
  private static final int MAX_DEFAULT_LOOPS = 8;

  private final List<CacheLoop> all = new ArrayList<>();
  private final List<Runnable> closers = new ArrayList<>();

  /** Half of the cores, because scripts, the collector and the kernel need the others. */
  public static int defaultCount(int cores) {
    return Math.clamp(cores / 2, 1, MAX_DEFAULT_LOOPS);
  }

  /**
   * @param count of the network's loops to use; 1 or all
   * @param shared the router's connections, which suffice if the network has only one loop
   * @param maxBytes of all caches together
   */
  public CacheLoops(
      int count,
      Network network,
      Router router,
      NodeConnections shared,
      RouterEnvironment environment,
      long maxBytes,
      CacheEvents events) {
    List<EventLoop> loops = new ArrayList<>();
    network.loops().forEach(loop -> loops.add((EventLoop) loop));
    for (EventLoop loop : count == 1 ? List.of(network.nextLoop()) : loops) {
      NodeConnections nodes = loops.size() == 1 ? shared : connect(router, network.on(loop));
      RouterEnvironment confined = CacheLoop.confine(environment, loop);
      all.add(
          new CacheLoop(
              loop,
              new RollCalls(router, router::leaderOf, nodes, confined, maxBytes / count, events)));
    }
  }

  private NodeConnections connect(Router router, Network network) {
    GrpcConnections own =
        new GrpcConnections(
            Map.of(), NodeClient.Options.of(router.layout().clusterId()).forInternal(), network);
    closers.add(router.onChange(layout -> own.setAddresses(addressesOf(layout)))::cancel);
    closers.add(own::close);
    return own;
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

  /** That is the caller's own loop, if it runs on one. */
  @Override
  public void onLoop(Consumer<RollCalls> task) {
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
