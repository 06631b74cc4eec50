package dev.flotilla.simulation;

import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Trace;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a simulation run.
 *
 * @param violation the first violated invariant, or null if all checks passed
 * @param traceHash a hash of all events, which is the same for identical runs
 * @param virtualNanos the duration in virtual time
 * @param operations the number of operations in the checked history
 * @param faults the number of injected faults
 * @param marks the counts of the noteworthy situations that the run reached
 * @param lastEvents the last events of each node and balancer, oldest first
 */
public record RunResult(
    Scenario scenario,
    @Nullable Violation violation,
    long traceHash,
    long virtualNanos,
    int operations,
    long faults,
    CoverageMarks marks,
    List<Trace.Event> lastEvents) {

  public boolean passed() {
    return violation == null;
  }
}
