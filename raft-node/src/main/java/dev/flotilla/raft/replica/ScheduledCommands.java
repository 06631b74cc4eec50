package dev.flotilla.raft.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.raft.apply.StateMachineHandle;
import dev.flotilla.raft.core.Input;
import dev.flotilla.raft.fsm.Wake;
import dev.flotilla.raft.request.CommandFrame;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Proposes the commands that a state machine has scheduled, by a {@link WakeSchedule}. */
public final class ScheduledCommands {
  final WakeSchedule schedule;
  private final ReplicaContext context;
  private final Replica replica;
  private final StateMachineHandle stateMachine;
  private final ClientRequests requests;
  private final LeaderClock leaderClock;
  private long proposalId;
  private @Nullable BackgroundKind proposedKind;

  ScheduledCommands(
      ReplicaContext context,
      Replica replica,
      StateMachineHandle stateMachine,
      ClientRequests requests,
      LeaderClock leaderClock) {
    this.context = context;
    this.replica = replica;
    this.stateMachine = stateMachine;
    this.requests = requests;
    this.leaderClock = leaderClock;
    this.schedule = new WakeSchedule(requests::reserveStep);
  }

  public void proposeIfDue() {
    if (!replica.mayProposeScheduled()) {
      return;
    }
    Optional<Wake> due = schedule.dueCommand(context.nowNanos, leaderClock.millis());
    if (due.isEmpty()) {
      return;
    }
    byte[] command = due.get().command();
    ByteString bytes = UnsafeByteOperations.unsafeWrap(command);
    if (requests.lacksSpaceFor(bytes)) {
      schedule.onRefused(context.nowNanos);
      return;
    }
    proposalId = requests.nextId();
    proposedKind = due.get().background();
    replica.step(
        new Input.Propose(proposalId, leaderClock.millis(), CommandFrame.encodeInternal(command)));
  }

  boolean hasProposed(long id) {
    return id == proposalId;
  }

  void onAccepted(long index) {
    schedule.onProposed(index);
    stateMachine.scheduledStep =
        proposedKind == null ? null : new StateMachineHandle.ScheduledStep(index, proposedKind);
  }

  long nextDeadlineNanos() {
    return replica.mayProposeScheduled()
        ? schedule.nextDeadlineNanos(context.nowNanos, leaderClock.millis())
        : Long.MAX_VALUE;
  }
}
