package dev.flotilla.control.operations;

import dev.flotilla.control.state.StateChange;
import java.util.List;

/**
 * What an operation has decided.
 *
 * @param change empty when the wanted state is already so
 * @param slots that have to move afterwards
 * @param nodes the names of those that get new replicas
 */
record Decision(StateChange change, String summary, int slots, long bytes, List<String> nodes) {

  ChangeResult result(boolean dryRun) {
    // No move has shown its rate yet, which depends on the data, the disks and the load.
    return new ChangeResult(summary, dryRun, !dryRun && !change.isEmpty(), slots, bytes, 0, nodes);
  }
}
