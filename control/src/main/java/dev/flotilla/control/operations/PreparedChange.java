package dev.flotilla.control.operations;

import dev.flotilla.control.state.StateChange;
import java.util.List;

/**
 * A validated administrative change that is ready to be committed, with an estimate of the data
 * migration that it causes.
 *
 * @param change the writes to the cluster state; empty if the desired state already includes the
 *     change
 * @param slots the number of slots that must be migrated afterwards
 * @param nodes the names of the nodes that receive new replicas
 */
record PreparedChange(
    StateChange change, String summary, int slots, long bytes, List<String> nodes) {

  ChangeResult result(boolean dryRun) {
    // The duration is unknown (0) until slots have been migrated, because the rate depends on the
    // data, the disks and the load.
    return new ChangeResult(summary, dryRun, !dryRun && !change.isEmpty(), slots, bytes, 0, nodes);
  }
}
