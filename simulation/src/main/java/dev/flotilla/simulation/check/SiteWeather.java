package dev.flotilla.simulation.check;

import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Tracks which site (data center) of a simulated cluster is unavailable, and for how long there has
 * been no other fault.
 */
final class SiteWeather {
  private final World world;

  private int away;

  private long calmSinceNanos;
  private int starts;

  SiteWeather(World world) {
    this.world = world;
  }

  /** Updates the state from the current hosts and network. Must be called periodically. */
  void sample() {
    int before = away;
    int startsBefore = starts;
    away =
        IntStream.rangeClosed(1, world.topology().zones())
            .filter(this::isAway)
            .findFirst()
            .orElse(0);
    starts = world.hosts().stream().mapToInt(Host::startCount).sum();
    if (away != before || starts != startsBefore || !isRestWell()) {
      calmSinceNanos = world.timeline().nowNanos();
    }
  }

  /** Returns the site that is partitioned or destroyed, or 0 if there is none. */
  int away() {
    return away;
  }

  /**
   * Returns the time since which the unavailable site, if any, has not changed and all other sites
   * have been healthy.
   */
  long calmSinceNanos() {
    return calmSinceNanos;
  }

  boolean isReachable(int node) {
    return world.topology().site(node) != away && world.host(node).isUp();
  }

  private boolean isAway(int site) {
    List<Host> running = world.hosts().stream().filter(host -> !host.isOff()).toList();
    List<Host> outside = running.stream().filter(host -> !isIn(site, host.id())).toList();
    return running.stream()
        .filter(host -> isIn(site, host.id()))
        .allMatch(host -> outside.stream().allMatch(other -> isCutBothWays(host.id(), other.id())));
  }

  private boolean isCutBothWays(int one, int other) {
    return world.network().isCut(one, other) && world.network().isCut(other, one);
  }

  private boolean isRestWell() {
    List<Integer> rest = world.endpoints().stream().filter(each -> !isIn(away, each)).toList();
    return !world.network().distances().isAnySlow()
        && world.hosts().stream()
            .filter(host -> !host.isOff() && !isIn(away, host.id()))
            .allMatch(host -> host.isUp() && !host.isPaused())
        && rest.stream()
            .noneMatch(from -> rest.stream().anyMatch(to -> world.network().isCut(from, to)));
  }

  private boolean isIn(int site, int endpoint) {
    return world.topology().site(endpoint) == site;
  }
}
