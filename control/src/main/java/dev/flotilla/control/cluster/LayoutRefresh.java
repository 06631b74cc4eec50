package dev.flotilla.control.cluster;

import dev.flotilla.client.discovery.LayoutSources;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Polls the nodes in round-robin order for the layout, and passes it to a router. Watching the
 * metadata group is not enough, because that group may be down or may have moved to nodes that the
 * router does not know.
 */
public final class LayoutRefresh implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final long FIRST_PAUSE_NANOS = 500_000_000L;
  private static final long NO_LEADER_PAUSE_NANOS = 1_000_000_000L;
  private static final long MAX_PAUSE_NANOS = 10_000_000_000L;

  private final Router router;
  private final List<String> seeds;
  private final Network network;
  private final Consumer<ClusterLayout> listener;

  private final RouterEnvironment environment;

  /** Catches and reports the failure of a poll, so that the next one still runs. */
  private final PeriodicTask pollTask;

  // No lock is needed: one request is in flight at a time, and only its callback uses these.
  private int pollCount;
  private long pauseNanos = FIRST_PAUSE_NANOS;
  private volatile boolean closed;

  /** Starts polling the members that the router knows, and the gRPC addresses {@code seeds}. */
  public LayoutRefresh(
      Router router, Collection<String> seeds, Network network, RouterEnvironment environment) {
    this(router, seeds, network, environment, _ -> {});
  }

  /** The listener receives each layout that a node of this cluster returns. */
  public LayoutRefresh(
      Router router,
      Collection<String> seeds,
      Network network,
      RouterEnvironment environment,
      Consumer<ClusterLayout> listener) {
    this.listener = listener;
    this.router = router;
    this.seeds = List.copyOf(seeds);
    this.network = network;
    this.environment = environment;
    this.pollTask = environment.task("layout-refresh");
    // The router usually gets the layout from its watch before this first poll.
    environment.timer().after(pauseNanos, this::poll);
  }

  private void poll() {
    if (!closed) {
      var _ =
          pollTask
              .start(this::pollNextNode)
              .whenComplete((_, _) -> environment.timer().after(nextPauseNanos(), this::poll));
    }
  }

  private CompletableFuture<?> pollNextNode() {
    List<String> addresses =
        Stream.concat(
                seeds.stream(),
                router.layout().groups().stream()
                    .flatMap(group -> group.members().stream())
                    .map(GroupView.Member::address))
            .filter(address -> !address.isEmpty())
            .distinct()
            .toList();
    String address = addresses.get(Math.floorMod(pollCount++, addresses.size()));
    // An unreachable node is no failure of this task, and the cluster status reports it.
    return CompletableFuture.completedFuture(address)
        .thenCompose(node -> fetchLayout(node, network, TIMEOUT))
        .handle((answer, _) -> Optional.ofNullable(answer))
        .thenAccept(answer -> answer.ifPresent(this::onLayout));
  }

  /**
   * The delay is short while the metadata group has no known leader, because a disaster recovery
   * may have moved that group to nodes that the router does not know.
   */
  private long nextPauseNanos() {
    boolean metaLeaderUnknown =
        router.groups().stream().anyMatch(group -> group.isMeta() && group.leader() == null);
    return metaLeaderUnknown ? Math.min(pauseNanos, NO_LEADER_PAUSE_NANOS) : pauseNanos;
  }

  /** Fetches the layout from one node, or fails with a {@code DiscoveryException}. */
  public static CompletableFuture<ClusterLayout> fetchLayout(
      String address, Network network, Duration timeout) {
    try (LayoutSources sources = new LayoutSources(List.of(address), network, null)) {
      return sources.all().getFirst().fetch(timeout);
    }
  }

  private void onLayout(ClusterLayout answer) {
    if (answer.getClusterId().equals(router.layout().clusterId())) {
      updateRouter(router, answer);
      listener.accept(answer);
      // Slow down once every seed has been polled, or the router has learned the feature level.
      boolean allSeedsPolled = pollCount >= seeds.size();
      if (allSeedsPolled || router.layout().level() >= Levels.MINIMUM) {
        pauseNanos = MAX_PAUSE_NANOS;
      }
    }
  }

  /** Passes a possibly stale layout to a router, which keeps a higher epoch or feature level. */
  public static void updateRouter(Router router, ClusterLayout layout) {
    Layout known = router.layout();
    if (layout.getEpoch() > known.slots().epoch() || layout.getLevel().getLevel() > known.level()) {
      router.learn(Layout.of(layout));
    }
    layout.getGroupsList().forEach(group -> router.learn(group.getId(), group.getMembers()));
  }

  @Override
  public void close() {
    closed = true;
    pollTask.close();
  }
}
