package dev.flotilla.raft.apply;

import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.common.task.NodeBudget;
import dev.flotilla.raft.DurationStat;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.fsm.Wake;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.PendingProposals.Proposal;
import java.util.List;

/**
 * Reports to the node's {@link NodeBudget} how long clients have waited and what background steps
 * have cost. Requests travel in batches, and the first of a batch stands for all.
 */
record ApplyTimes(NodeBudget budget, DurationStat clientDelay, StepCosts costs) {
  void onDequeued(ClientCall call, long nowNanos) {
    if (call.background() == null && !call.isInternal()) {
      long delayNanos = call.onDequeued(nowNanos, Long.MIN_VALUE);
      budget.recordClientDelay(delayNanos);
      clientDelay.record(delayNanos);
    }
  }

  /** Reports the entries that one call of the state machine has applied. */
  void onApplied(
      StateMachineHandle handle,
      List<CommittedEntry> entries,
      List<Proposal> proposals,
      long startedNanos,
      long endedNanos) {
    StateMachineHandle.ScheduledStep step = handle.scheduledStep;
    BackgroundKind background = null;
    for (CommittedEntry entry : entries) {
      if (step != null && step.index() == entry.index()) {
        background = step.kind();
      } else if (!entry.fromClients() && proposals.isEmpty()) {
        // The log has no kinds, but a follower's state machine schedules what its leader's does.
        handle.publishedWake.map(Wake::background).ifPresent(budget::recordFollowedStep);
      }
    }
    int clientCommands = 0;
    int steps = background == null ? 0 : 1;
    for (Proposal proposal : proposals) {
      onDequeued(proposal.calls().getFirst(), startedNanos);
      for (ClientCall call : proposal.calls()) {
        background = call.background() == null ? background : call.background();
        clientCommands += call.background() == null ? 1 : 0;
        steps += call.background() == null ? 0 : 1;
      }
    }
    long nanos = endedNanos - startedNanos;
    if (background == null) {
      costs.onCommandsAlone(nanos, clientCommands);
    } else {
      budget.recordStep(background, costs.ofStepAmong(nanos, clientCommands) / steps, 0);
    }
  }
}
