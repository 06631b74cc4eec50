package dev.flotilla.simulation.check;

import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.LinkConditions;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Periodically samples the true condition of each simulated node. The checks of failure detection
 * and replica placement rely on this ground truth, never on the nodes' health reports. Those
 * reports go to the driver, the control loop on the metadata group's leader.
 */
public final class NodeConditions {
  static final long SAMPLE_NANOS = 50_000_000L;

  /**
   * The time within which the driver must detect a condition of a node whose reports have arrived
   * on time.
   */
  private static final long DETECTION_NANOS = 1_600_000_000L;

  /** The detection time after irregular reports, which make the failure detector wait longer. */
  private static final long SLOW_DETECTION_NANOS = 7_000_000_000L;

  /** The fsync latency at which a node may miss its leaders' heartbeats. */
  private static final long UNRESPONSIVE_SYNC_NANOS = 200_000_000L;

  /**
   * A condition of a node. The {@code MAYBE_} conditions are over-approximations that hold during
   * any fault that could have the effect.
   */
  enum NodeCondition {
    /** The node's process has not run since the last sample. */
    DOWN,
    /**
     * The node is down, or has not reached the minimum uptime for receiving replicas and leaders.
     */
    NOT_READY,
    DISK_OVER_LIMIT,
    /** Other nodes may not receive the node's messages. */
    MAYBE_UNRESPONSIVE,
    /** The node may perform worse than the other nodes. */
    MAYBE_UNHEALTHY,
    /** The node's health reports may be late or missing. */
    MAYBE_UNREPORTED,
    /** A driver on this node would make no progress. */
    STALLED
  }

  private final World world;
  private final LinkConditions normalLinks;

  /** The samples, oldest first. Each has one bit mask of nodes per condition. */
  private final List<long[]> samples = new ArrayList<>();

  private final Map<Integer, Integer> startCounts = new TreeMap<>();

  public NodeConditions(World world, LinkConditions normalLinks) {
    this.world = world;
    this.normalLinks = normalLinks;
  }

  /** Starts sampling. Must be called at the start of the run. */
  public void start(Runnable afterEachSample) {
    long[] sample = new long[NodeCondition.values().length];
    long fastestSync =
        world.hosts().stream().mapToLong(host -> host.diskFaults().syncNanos()).min().orElse(0);
    for (Host host : world.hosts()) {
      for (NodeCondition condition : conditionsOf(host, fastestSync)) {
        sample[condition.ordinal()] |= 1L << host.id();
      }
    }
    samples.add(sample);
    // Runs the callback, and records any invariant violation that it throws.
    world.check(afterEachSample);
    world.timeline().after(SAMPLE_NANOS, () -> start(afterEachSample));
  }

  private List<NodeCondition> conditionsOf(Host host, long fastestSync) {
    if (host.startCount() == 0) {
      return List.of(NodeCondition.DOWN, NodeCondition.NOT_READY);
    }
    Integer before = startCounts.put(host.id(), host.startCount());
    boolean restarted = before != null && before != host.startCount();
    long sync = host.diskFaults().syncNanos();
    boolean unresponsive =
        !host.isUp()
            || restarted
            || host.isPaused()
            || sync >= UNRESPONSIVE_SYNC_NANOS
            || hasNetworkFault(host.id());
    boolean unhealthy =
        unresponsive
            || sync > fastestSync
            || world.balancers().stream().anyMatch(other -> isCut(host.id(), other.id()));
    List<NodeCondition> found = new ArrayList<>();
    for (NodeCondition condition : NodeCondition.values()) {
      boolean holds =
          switch (condition) {
            case DOWN -> !host.isUp() && !restarted;
            case NOT_READY ->
                host.uptimeNanos() < PlacementLimits.MIN_UPTIME.toNanos() - 2 * SAMPLE_NANOS;
            case DISK_OVER_LIMIT ->
                host.healthFaults().usedDiskPercent() > PlacementLimits.MAX_DISK_PERCENT;

            case MAYBE_UNRESPONSIVE -> unresponsive;
            case MAYBE_UNHEALTHY -> unhealthy;
            case MAYBE_UNREPORTED -> unresponsive || host.healthFaults().reportDelayNanos() > 0;
            case STALLED ->
                host.isPaused()
                    || host.healthFaults().driverStalledUntilNanos() > world.timeline().nowNanos();
          };
      if (holds) {
        found.add(condition);
      }
    }
    return found;
  }

  private boolean hasNetworkFault(int node) {
    LinkConditions links = world.network().conditions();
    return !(links.equals(normalLinks) || links.equals(LinkConditions.RELIABLE))
        || world.network().losesPackets(node)
        || world.network().interSiteLinks().isAnySlow()
        || world.hosts().stream().anyMatch(other -> isCut(node, other.id()));
  }

  private boolean isCut(int one, int other) {
    return world.network().isLinkCut(one, other) || world.network().isLinkCut(other, one);
  }

  private boolean holds(int sample, int node, NodeCondition condition) {
    return (samples.get(sample)[condition.ordinal()] >> node & 1) != 0;
  }

  private boolean isAnyStalled(int sample) {
    return samples.get(sample)[NodeCondition.STALLED.ordinal()] != 0;
  }

  private int sampleAt(long nanos) {
    return Math.clamp(nanos / SAMPLE_NANOS, 0, samples.size() - 1);
  }

  /**
   * Returns whether, at the given time, the condition had lasted long enough that any driver must
   * have detected it.
   */
  boolean mustBeDetected(int node, NodeCondition condition, long atNanos) {
    int last = sampleAt(atNanos);
    int before = last;
    long heldNanos = 0;
    for (; before >= 0 && holds(before, node, condition); before--) {
      heldNanos += isAnyStalled(before) ? 0 : SAMPLE_NANOS;
    }
    boolean irregular =
        IntStream.rangeClosed(0, condition == NodeCondition.DOWN ? before : last)
            .anyMatch(i -> isAnyStalled(i) || holds(i, node, NodeCondition.MAYBE_UNREPORTED));
    return heldNanos >= (irregular ? SLOW_DETECTION_NANOS : DETECTION_NANOS);
  }

  /**
   * Returns how long a condition held within the time span that ends at {@code atNanos}. The span
   * is extended by any time in which a driver may have stalled.
   */
  long durationBefore(int node, NodeCondition condition, long atNanos, long spanNanos) {
    long heldNanos = 0;
    long leftNanos = spanNanos;
    for (int i = sampleAt(atNanos + SAMPLE_NANOS); i >= 0 && leftNanos > 0; i--) {
      heldNanos += holds(i, node, condition) ? SAMPLE_NANOS : 0;
      leftNanos -= isAnyStalled(i) ? 0 : SAMPLE_NANOS;
    }
    return heldNanos;
  }

  /** Returns whether the condition recently held long enough for the node to be declared dead. */
  boolean lastedForDeadTimeout(int node, NodeCondition condition, long atNanos) {
    long waitNanos = PlacementLimits.DEAD_AFTER.toNanos();
    return durationBefore(node, condition, atNanos, waitNanos + SLOW_DETECTION_NANOS) >= waitNanos;
  }
}
