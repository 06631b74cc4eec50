package dev.flotilla.control.planner;

import java.util.Locale;
import java.util.stream.Stream;

/** Why a step is taken, the most urgent first. The names are stored, and are labels of metrics. */
public enum PlacementRule {
  /** A leadership leaves a degraded or paused node. */
  EVACUATE,
  /** A leadership moves to a site that comes earlier in the setting {@code sites}. */
  PREFER,
  /** A replica on a dead node is replaced. */
  REPAIR,
  /** A replica leaves a node that an operator removes. */
  DRAIN,
  /** A voter leaves a zone or machine that has too many of its group. */
  SPREAD,
  /** A group's points on the ring change, to even out bytes. */
  SHARE,
  /** A replica moves to a node that has fewer. */
  REPLICAS,
  /** A leadership moves to a node that has fewer. */
  LEADERS;

  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** A move without a known rule was ordered by release 0.2, which only drains. */
  static PlacementRule of(String text) {
    return Stream.of(values()).filter(rule -> rule.text().equals(text)).findFirst().orElse(DRAIN);
  }

  public boolean movesLeader() {
    return this == EVACUATE || this == PREFER || this == LEADERS;
  }

  public boolean movesReplica() {
    return !movesLeader() && this != SHARE;
  }

  /** Whether the cluster is at risk, or an operator waits, until the step is done. */
  public boolean isUrgent() {
    return this == EVACUATE || this == REPAIR || this == DRAIN;
  }
}
