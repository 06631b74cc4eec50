package dev.flotilla.launcher.connect;

import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.cluster.HttpProbe;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.net.LocalHost;
import dev.flotilla.proto.level.Levels;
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
 * Finds a live balancer for a command: among those of the cluster file, and then among those
 * registered in {@code meta}.
 */
final class BalancerFinder {
  private static final Duration META_TIMEOUT = Duration.ofSeconds(3);

  /** Each balancer gets this head start over the next, so a healthy cluster sees a single probe. */
  private static final long HEDGE_MILLIS = 250;

  private final Supplier<List<BalancerSummary>> registered;
  private final Predicate<String> reachesCluster;
  private final Predicate<String> answers;

  /** The two predicates probe an HTTP address, and end within a timeout. */
  BalancerFinder(
      Supplier<List<BalancerSummary>> registered,
      Predicate<String> reachesCluster,
      Predicate<String> answers) {
    this.registered = registered;
    this.reachesCluster = reachesCluster;
    this.answers = answers;
  }

  static BalancerFinder of(ClusterOption cluster) {
    return new BalancerFinder(
        () -> askNodes(cluster), HttpProbe::reachesCluster, HttpProbe::isLiveBalancer);
  }

  /**
   * Returns a balancer that reaches the cluster, or else one that answers, or else the file's
   * first, whose failure the command then reports.
   *
   * @param suits selects the balancers that have the port which the command needs
   */
  Optional<BalancerSummary> find(List<BalancerSummary> ofFile, Predicate<BalancerSummary> suits) {
    List<BalancerSummary> listed = ofFile.stream().filter(suits).toList();
    return race(listed, reachesCluster)
        .or(() -> {
          List<BalancerSummary> others =
              registered.get().stream()
                  .filter(suits)
                  .filter(
                      each -> listed.stream().noneMatch(tried -> tried.http().equals(each.http())))
                  .toList();
          List<BalancerSummary> all = Stream.concat(listed.stream(), others.stream()).toList();
          return race(others, reachesCluster)
              .or(() -> all.size() > 1 ? race(all, answers) : Optional.empty())
              .or(() -> all.stream().findFirst());
        });
  }

  private static Optional<BalancerSummary> race(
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
          .completeOnTimeout(false, HEDGE_MILLIS, TimeUnit.MILLISECONDS)
          .join();
    }
    CompletableFuture.anyOf(
            winner, CompletableFuture.allOf(probes.toArray(CompletableFuture[]::new)))
        .join();
    return winner.getNow(Optional.empty());
  }

  private static List<BalancerSummary> askNodes(ClusterOption cluster) {
    try (ClusterConnection nodes = new ClusterConnection(cluster.config(), META_TIMEOUT, false)) {
      if (nodes.layoutMessage().getLevel().getLevel() < Levels.V0_6) {
        return List.of();
      }
      try (MetaConnection meta =
          new MetaConnection(FileLayout.of(nodes.config()), nodes.network())) {
        return KnownBalancers.reachableFrom(
            LocalHost.name().orElse(""), KnownBalancers.read(meta.store(), META_TIMEOUT));
      }
    } catch (ServerException | CommandFailure noAccess) {
      return List.of(); // a user with only a token cannot ask the nodes
    }
  }
}
