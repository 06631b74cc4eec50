package dev.flotilla.simulation.faults;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.world.Topology;
import java.util.List;

/**
 * Specifies at which step of a move (slot migration) a fault is injected, and into which group: the
 * source, the target or the metadata group.
 *
 * @param afterResponse whether the fault follows the step's response, rather than occurring while
 *     the request is in flight
 */
public record StepTarget(MoveStep step, boolean afterResponse, Side side) {
  public enum Side {
    SOURCE,
    TARGET,
    META
  }

  /** The number of distinct combinations of step, timing and side. */
  public static final int COUNT = MoveStep.values().length * 2 * Side.values().length;

  private static final List<MoveStep> STEPS = List.of(MoveStep.values());
  private static final List<Side> SIDES = List.of(Side.values());

  /** Decodes the integer parameter of a fault, {@link Fault#amount}. */
  public static StepTarget decode(int amount) {
    return new StepTarget(
        STEPS.get(amount / 2 / SIDES.size()),
        amount % 2 == 1,
        SIDES.get(amount / 2 % SIDES.size()));
  }

  public int encode() {
    return (STEPS.indexOf(step) * SIDES.size() + SIDES.indexOf(side)) * 2 + (afterResponse ? 1 : 0);
  }

  int group(Move move) {
    return switch (side) {
      case SOURCE -> move.getSource();
      case TARGET -> move.getTarget();
      case META -> Topology.METADATA_GROUP;
    };
  }
}
