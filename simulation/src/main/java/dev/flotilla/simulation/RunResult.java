package dev.flotilla.simulation;

import dev.flotilla.simulation.world.Marks;
import dev.flotilla.simulation.world.Trace;
import dev.flotilla.simulation.world.Violation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a run.
 *
 * @param violation null when all checks passed
 * @param traceHash equal for equal runs
 * @param virtualNanos duration in virtual time
 * @param operations number of operations in the checked history
 * @param faults number of injected faults
 * @param lastEvents the last events of each endpoint, oldest first
 */
public record RunResult(
    Scenario scenario,
    @Nullable Violation violation,
    long traceHash,
    long virtualNanos,
    int operations,
    long faults,
    Marks marks,
    List<Trace.Event> lastEvents) {

  public boolean passed() {
    return violation == null;
  }
}
