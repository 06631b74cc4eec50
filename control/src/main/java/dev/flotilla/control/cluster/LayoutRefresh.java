package dev.flotilla.control.cluster;

import dev.flotilla.client.discovery.LayoutSources;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.net.Network;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.task.PeriodicTask;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Asks nodes for their layout, one at a time, and passes it to a router. Following {@code meta} is
 * not enough: it may be down, or have moved to other nodes than the router knows.
 */
public final class LayoutRefresh implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final long FIRST_PAUSE_NANOS = 500_000_000L;
  private static final long SEARCH_PAUSE_NANOS = 1_000_000_000L;
  private static final long MAX_PAUSE_NANOS = 10_000_000_000L;

  private final Router router;
  private final List<String> seeds;
  private final Network network;
  private final Consumer<ClusterLayout> listener;
  private final RouterEnvironment environment;
  private final PeriodicTask asking;

  // Only one question is open at a time, and only its callback uses these.
  private int asked;
  private long pauseNanos = FIRST_PAUSE_NANOS;
  private volatile boolean closed;

  /**
   * @param seeds gRPC addresses of nodes to ask besides the members that the router knows
   */
  public LayoutRefresh(
      Router router, Collection<String> seeds, Network network, RouterEnvironment environment) {
    this(router, seeds, network, environment, _ -> {});
  }

  /**
   * @param listener gets each answer of a node of this cluster
   */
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
    this.asking = environment.task("layout-refresh");
    // Usually meta answers before the first question.
    environment.timer().after(pauseNanos, this::ask);
  }

  private void ask() {
    if (!closed) {
      var _ =
          asking
              .start(this::askNext)
              .whenComplete((_, _) -> environment.timer().after(nextPauseNanos(), this::ask));
    }
  }

  private CompletableFuture<?> askNext() {
    List<String> addresses =
        Stream.concat(
                seeds.stream(),
                router.layout().groups().stream()
                    .flatMap(group -> group.members().stream())
                    .map(GroupView.Member::address))
            .filter(address -> !address.isEmpty())
            .distinct()
            .toList();
    String address = addresses.get(Math.floorMod(asked++, addresses.size()));
    // A node that is down is no failure of this task, and status names it anyway.
    return CompletableFuture.completedFuture(address)
        .thenCompose(node -> layoutOf(node, network, TIMEOUT))
        .handle((answer, _) -> Optional.ofNullable(answer))
        .thenAccept(answer -> answer.ifPresent(this::learn));
  }

  /** After a recovery, {@code meta} may be on none of the nodes that the router knows. */
  private long nextPauseNanos() {
    boolean lacksMeta =
        router.groups().stream().anyMatch(group -> group.isMeta() && group.leader() == null);
    return lacksMeta ? Math.min(pauseNanos, SEARCH_PAUSE_NANOS) : pauseNanos;
  }

  /** Asks one node; fails with a {@code DiscoveryException}. */
  public static CompletableFuture<ClusterLayout> layoutOf(
      String address, Network network, Duration timeout) {
    try (LayoutSources sources = new LayoutSources(List.of(address), network, null)) {
      return sources.all().getFirst().ask(timeout);
    }
  }

  private void learn(ClusterLayout answer) {
    if (answer.getClusterId().equals(router.layout().clusterId())) {
      teach(router, answer);
      listener.accept(answer);
      boolean everyNodeWasAsked = asked >= seeds.size();
      if (everyNodeWasAsked || router.layout().level() >= Levels.V0_2) {
        pauseNanos = MAX_PAUSE_NANOS;
      }
    }
  }

  /** Passes a layout of unknown age to a router, which keeps whatever it knows better. */
  public static void teach(Router router, ClusterLayout layout) {
    Layout known = router.layout();
    if (layout.getEpoch() > known.slots().epoch() || layout.getLevel().getLevel() > known.level()) {
      router.learn(Layout.of(layout));
    }
    layout.getGroupsList().forEach(group -> router.learn(group.getId(), group.getMembers()));
  }

  @Override
  public void close() {
    closed = true;
    asking.close();
  }
}
