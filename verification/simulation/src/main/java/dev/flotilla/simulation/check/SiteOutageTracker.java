package dev.flotilla.simulation.check;

import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Tracks which site (data center, which the topology calls a zone) of a simulated cluster is
 * unavailable, and for how long there has been no other fault. A host is up while its process runs,
 * and off if it has not joined yet or has been destroyed.
 */
final class SiteOutageTracker {
  private final World world;

  private int unavailableSite;

  private long stableSinceNanos;
  private int totalStarts;

  SiteOutageTracker(World world) {
    this.world = world;
  }

  /** Updates the state from the current hosts and network. Must be called periodically. */
  void sample() {
    int before = unavailableSite;
    int startsBefore = totalStarts;
    unavailableSite =
        IntStream.rangeClosed(1, world.topology().zones())
            .filter(this::isUnavailable)
            .findFirst()
            .orElse(0);
    totalStarts = world.hosts().stream().mapToInt(Host::startCount).sum();
    if (unavailableSite != before || totalStarts != startsBefore || !areOtherSitesHealthy()) {
      stableSinceNanos = world.timeline().nowNanos();
    }
  }

  /** Returns the site that is partitioned or destroyed, or 0 if there is none. */
  int unavailableSite() {
    return unavailableSite;
  }

  /**
   * Returns the time since which the unavailable site, if any, has not changed and all other sites
   * have been healthy.
   */
  long stableSinceNanos() {
    return stableSinceNanos;
  }

  boolean isReachable(int node) {
    return world.topology().site(node) != unavailableSite && world.host(node).isUp();
  }

  private boolean isUnavailable(int site) {
    List<Host> running = world.hosts().stream().filter(host -> !host.isOff()).toList();
    List<Host> outside = running.stream().filter(host -> !isInSite(site, host.id())).toList();
    return running.stream()
        .filter(host -> isInSite(site, host.id()))
        .allMatch(host -> outside.stream().allMatch(other -> isCutBothWays(host.id(), other.id())));
  }

  private boolean isCutBothWays(int one, int other) {
    return world.network().isLinkCut(one, other) && world.network().isLinkCut(other, one);
  }

  private boolean areOtherSitesHealthy() {
    List<Integer> others =
        world.endpoints().stream().filter(each -> !isInSite(unavailableSite, each)).toList();
    return !world.network().interSiteLinks().isAnySlow()
        && world.hosts().stream()
            .filter(host -> !host.isOff() && !isInSite(unavailableSite, host.id()))
            .allMatch(host -> host.isUp() && !host.isPaused())
        && others.stream()
            .noneMatch(from -> others.stream().anyMatch(to -> world.network().isLinkCut(from, to)));
  }

  private boolean isInSite(int site, int endpoint) {
    return world.topology().site(endpoint) == site;
  }
}
