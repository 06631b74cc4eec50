package dev.flotilla.control.planner;

import java.util.Locale;
import java.util.stream.Stream;

/**
 * The rules that produce replica and leader placement steps, most urgent first. The names are
 * persisted and are used as metric labels.
 */
public enum PlacementRule {
  /** Transfers leadership away from a node that is degraded or paused. */
  EVACUATE,
  /** Transfers leadership to a site that is listed earlier in the {@code sites} setting. */
  PREFER,
  /** Replaces a replica on a dead node. */
  REPAIR,
  /** Moves a replica off a node that an operator is removing. */
  DRAIN,
  /** Moves a voter out of a zone or machine that has too many of the group's voters. */
  SPREAD,
  /** Changes a group's number of virtual nodes on the ring, to balance data sizes. */
  SHARE,
  /** Moves a replica to a node that has fewer replicas. */
  REPLICAS,
  /** Transfers leadership to a node that leads fewer groups. */
  LEADERS;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Parses a stored name. The default is {@link #DRAIN}, because release 0.2 stored no rule and
   * moved replicas only to drain nodes.
   */
  static PlacementRule of(String text) {
    return Stream.of(values()).filter(rule -> rule.text().equals(text)).findFirst().orElse(DRAIN);
  }

  public boolean movesLeader() {
    return this == EVACUATE || this == PREFER || this == LEADERS;
  }

  public boolean movesReplica() {
    return !movesLeader() && this != SHARE;
  }

  /** Returns whether the cluster is at risk, or an operator is waiting, until the step is done. */
  public boolean isUrgent() {
    return this == EVACUATE || this == REPAIR || this == DRAIN;
  }
}
