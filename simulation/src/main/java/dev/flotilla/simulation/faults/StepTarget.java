package dev.flotilla.simulation.faults;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.simulation.control.Step;
import dev.flotilla.simulation.world.Topology;
import java.util.List;

/**
 * When in a move a fault strikes, and which group.
 *
 * @param answered whether it strikes after the step's answer, or while the step is on its way
 */
public record StepTarget(Step step, boolean answered, Side side) {
  public enum Side {
    SOURCE,
    TARGET,
    META
  }

  /** The number of different targets. */
  public static final int COUNT = Step.values().length * 2 * Side.values().length;

  private static final List<Step> STEPS = List.of(Step.values());
  private static final List<Side> SIDES = List.of(Side.values());

  /** The target that a fault's amount stands for. */
  public static StepTarget of(int amount) {
    return new StepTarget(
        STEPS.get(amount / 2 / SIDES.size()),
        amount % 2 == 1,
        SIDES.get(amount / 2 % SIDES.size()));
  }

  public int amount() {
    return (STEPS.indexOf(step) * SIDES.size() + SIDES.indexOf(side)) * 2 + (answered ? 1 : 0);
  }

  int group(Move move) {
    return switch (side) {
      case SOURCE -> move.getSource();
      case TARGET -> move.getTarget();
      case META -> Topology.META;
    };
  }
}
