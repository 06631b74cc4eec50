package dev.flotilla.launcher.connect;

import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.LocalHost;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.server.ServerException;
import dev.flotilla.server.layout.FileLayout;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds a live balancer for a command by sending hedged health probes, first to the balancers in
 * the cluster file (the shared configuration) and then to those registered in the metadata group.
 */
final class BalancerFinder {
  private static final Duration META_TIMEOUT = Duration.ofSeconds(3);

  /** The delay before the next balancer is probed, so that a healthy cluster gets one probe. */
  private static final long HEDGE_DELAY_MILLIS = 250;

  private final Supplier<List<BalancerSummary>> registered;
  private final Predicate<String> reachesCluster;
  private final Predicate<String> isLive;

  /** Creates a finder. Both predicates probe an HTTP address, and must return within a timeout. */
  BalancerFinder(
      Supplier<List<BalancerSummary>> registered,
      Predicate<String> reachesCluster,
      Predicate<String> isLive) {
    this.registered = registered;
    this.reachesCluster = reachesCluster;
    this.isLive = isLive;
  }

  static BalancerFinder of(ClusterOption cluster) {
    return new BalancerFinder(
        () -> fetchRegistered(cluster), HttpProbe::reachesCluster, HttpProbe::isLiveBalancer);
  }

  /**
   * Returns a balancer that can reach the cluster. Falls back to a balancer that is merely running,
   * and finally to the first candidate, so that the command reports the failure to connect.
   *
   * @param configured the balancers in the cluster file
   * @param filter selects the balancers that have the port that the command needs
   */
  Optional<BalancerSummary> find(
      List<BalancerSummary> configured, Predicate<BalancerSummary> filter) {
    List<BalancerSummary> listed = configured.stream().filter(filter).toList();
    return probeHedged(listed, reachesCluster)
        .or(() -> {
          List<BalancerSummary> others =
              registered.get().stream()
                  .filter(filter)
                  .filter(
                      each -> listed.stream().noneMatch(tried -> tried.http().equals(each.http())))
                  .toList();
          List<BalancerSummary> all = Stream.concat(listed.stream(), others.stream()).toList();
          return probeHedged(others, reachesCluster)
              .or(() -> all.size() > 1 ? probeHedged(all, isLive) : Optional.empty())
              .or(() -> all.stream().findFirst());
        });
  }

  private static Optional<BalancerSummary> probeHedged(
      List<BalancerSummary> candidates, Predicate<String> probe) {
    CompletableFuture<Optional<BalancerSummary>> winner = new CompletableFuture<>();
    List<CompletableFuture<Void>> probes = new ArrayList<>();
    for (BalancerSummary candidate : candidates) {
      if (winner.isDone()) {
        break;
      }
      Runnable attempt =
          () -> {
            if (probe.test(candidate.http())) {
              winner.complete(Optional.of(candidate));
            }
          };
      probes.add(
          CompletableFuture.runAsync(attempt, task -> Thread.ofPlatform().daemon().start(task)));
      CompletableFuture.anyOf(winner, probes.getLast())
          .completeOnTimeout(false, HEDGE_DELAY_MILLIS, TimeUnit.MILLISECONDS)
          .join();
    }
    CompletableFuture.anyOf(
            winner, CompletableFuture.allOf(probes.toArray(CompletableFuture[]::new)))
        .join();
    return winner.getNow(Optional.empty());
  }

  private static List<BalancerSummary> fetchRegistered(ClusterOption cluster) {
    try (ClusterConnection nodes =
        new ClusterConnection(cluster.config(), META_TIMEOUT, /* stateHash= */ false)) {
      if (nodes.layoutMessage().getLevel().getLevel() == Levels.UNKNOWN) { // no node has read meta
        return List.of();
      }
      try (MetaConnection meta =
          new MetaConnection(FileLayout.of(nodes.config()), nodes.network())) {
        // Keep the running balancers, except those with a loopback address on another machine.
        return KnownBalancers.reachableFrom(
            LocalHost.name().orElse(""), KnownBalancers.read(meta.store(), META_TIMEOUT));
      }
    } catch (ServerException | CommandFailure noAccess) {
      return List.of(); // A user who has only a token cannot query the nodes.
    }
  }
}
