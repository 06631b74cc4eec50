package dev.flotilla.raft.apply;

import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.Wake;
import java.util.ArrayDeque;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The applier's data about one group's state machine. The applier's thread only, unless stated
 * otherwise.
 */
public final class StateMachineHandle {
  public final int group;
  final String name;
  public final StateMachine machine;
  public final GroupMetrics metrics;

  /** Queries for an index that is not applied yet, in order of arrival. */
  final ArrayDeque<ApplierWork.Query> waiting = new ArrayDeque<>();

  final BlockedApplies blocked = new BlockedApplies();

  /** Whether the loop has been notified that the disk is full. */
  boolean waitsForSpace;

  /** The position last reported to the loop. */
  public AppliedPosition published;

  Optional<Wake> publishedWake = Optional.empty();

  /** Bytes applied since the last report to the loop. */
  long unpublishedBytes;

  boolean touched;

  /** Why this state machine is no longer called. */
  @Nullable String failure;

  /** Set by the loop when it waits for progress. Any thread. */
  public volatile boolean loopWaits;

  public StateMachineHandle(int group, String name, StateMachine machine, GroupMetrics metrics) {
    this.group = group;
    this.name = name;
    this.machine = machine;
    this.metrics = metrics;
    this.published = machine.applied();
  }
}
