package dev.flotilla.simulation;

import dev.flotilla.simulation.faults.Fault;
import dev.flotilla.simulation.world.Violation;
import java.io.PrintWriter;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Prints a failed simulation run: the violation, the scenario, the last events and the command that
 * replays the run.
 *
 * @param profile the family of scenarios from which the run was generated
 */
record FailureReport(RunResult result, Scenarios.Profile profile, Set<Fault.Kind> excludedFaults) {
  private static final int LAST_ROWS = 200;

  void print(PrintWriter out) {
    Scenario scenario = result.scenario();
    Violation violation = result.violation();
    out.printf(
        "%nseed %d failed after %.3f virtual seconds%n",
        scenario.seed(), result.virtualNanos() / 1e9);
    out.println("  " + (violation == null ? "" : violation.getMessage()));
    if (violation != null && violation.getCause() != null) {
      violation.getCause().printStackTrace(out);
    }
    out.println("  " + scenario.cluster().topology());
    out.println("  " + scenario.workload());
    scenario.faults().forEach(fault -> out.println("  " + fault));
    out.println();
    new SpaceTimeDiagram(result.lastEvents()).print(out, LAST_ROWS);
    String kinds =
        excludedFaults.stream().sorted().map(Fault.Kind::name).collect(Collectors.joining(","));
    out.printf(
        "%nreplay: flotilla simulate --profile %s --seeds 1 --from %d%s%n",
        profile, scenario.seed(), kinds.isEmpty() ? "" : " --without " + kinds);
    out.flush();
  }
}
