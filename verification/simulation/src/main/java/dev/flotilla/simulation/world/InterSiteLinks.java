package dev.flotilla.simulation.world;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the latency and bandwidth of the links between sites (data centers). Each direction of
 * a link is one queue, so a snapshot delays the heartbeats behind it. A topology without such links
 * gets no extra delay.
 */
public final class InterSiteLinks {
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final long NANOS_PER_BYTE_AT_ONE_KILOBIT = 8_000_000L;

  /** The per-message overhead of IP, TCP and HTTP/2. */
  private static final int HEADER_BYTES = 70;

  /** The factor by which a slowed site's bandwidth is reduced. */
  private static final int SLOW_BANDWIDTH_DIVISOR = 20;

  private static final class Direction {
    final SiteLink link;
    long busyUntilNanos;

    Direction(SiteLink link) {
      this.link = link;
    }
  }

  private final Topology topology;
  private final Timeline timeline;

  /** The queues, indexed by source and destination site. The entries within one site are null. */
  private final @Nullable Direction[][] directions;

  /** The injected extra round-trip time of each site. */
  private final int[] extraMillis;

  InterSiteLinks(Topology topology, Timeline timeline) {
    this.topology = topology;
    this.timeline = timeline;
    directions = new Direction[topology.zones() + 1][topology.zones() + 1];
    extraMillis = new int[topology.zones() + 1];
    for (SiteLink link : topology.siteLinks()) {
      directions[link.one()][link.other()] = new Direction(link);
      directions[link.other()][link.one()] = new Direction(link);
    }
  }

  /**
   * Adds the given time to a site's round trips and reduces its bandwidth. Passing 0 restores both.
   */
  public void setSlowdown(int site, int millis) {
    extraMillis[site] = millis;
  }

  public boolean isAnySlow() {
    return Arrays.stream(extraMillis).anyMatch(millis -> millis > 0);
  }

  void heal() {
    Arrays.fill(extraMillis, 0);
  }

  /** Returns the one-way latency between two endpoints (nodes or balancers) on an idle link. */
  long oneWayNanos(int from, int to) {
    Direction direction = direction(from, to);
    return direction == null
        ? 0
        : (direction.link.roundTripMillis() + extraMillis(direction.link)) * NANOS_PER_MILLI / 2;
  }

  /** Queues a message, and returns the time until it has crossed the link. */
  long transmit(int from, int to, int bytes) {
    Direction direction = direction(from, to);
    if (direction == null) {
      return 0;
    }
    long nowNanos = timeline.nowNanos();
    long nanos =
        (bytes + HEADER_BYTES) * NANOS_PER_BYTE_AT_ONE_KILOBIT / direction.link.kilobitsPerSecond();
    direction.busyUntilNanos =
        Math.max(nowNanos, direction.busyUntilNanos)
            + (extraMillis(direction.link) > 0 ? SLOW_BANDWIDTH_DIVISOR * nanos : nanos);
    return direction.busyUntilNanos - nowNanos + oneWayNanos(from, to);
  }

  private @Nullable Direction direction(int from, int to) {
    return directions[topology.site(from)][topology.site(to)];
  }

  private int extraMillis(SiteLink link) {
    return Math.max(extraMillis[link.one()], extraMillis[link.other()]);
  }
}
