package dev.flotilla.raft.apply;

import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.raft.GroupMetrics;
import dev.flotilla.raft.fsm.AppliedPosition;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.raft.fsm.Wake;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A group's state machine, with the bookkeeping of the {@link Applier} that runs it and reports its
 * progress to the node's event loop. Confined to the applier's thread, unless stated otherwise.
 */
public final class StateMachineHandle {
  public final int group;
  final String name;
  public final StateMachine machine;
  public final GroupMetrics metrics;

  /** Queries for an index that is not applied yet, in order of arrival. */
  final ArrayDeque<ApplierWork.Query> waiting = new ArrayDeque<>();

  /** Queries whose records are being loaded from the disk. */
  final ArrayDeque<ApplierWork.Query> loading = new ArrayDeque<>();

  /** A background step that the state machine has scheduled, with its index in the log. */
  public record ScheduledStep(long index, BackgroundKind kind) {}

  /** The last such step that this node proposed. Set by the event loop. */
  public volatile @Nullable ScheduledStep scheduledStep;

  /** When the last entry was applied. */
  long appliedNanos;

  /** When the last query arrived. */
  long queriedNanos;

  /** The entries and snapshots that cannot be applied until the disk has free space. */
  final BlockedApplies blocked = new BlockedApplies();

  /** Whether the event loop has been notified that the disk is full. */
  boolean waitsForSpace;

  /** The index and term of the last applied entry, as last reported to the event loop. */
  public AppliedPosition reportedPosition;

  /** The state machine's next {@link Wake}, as last reported to the event loop. */
  Optional<Wake> publishedWake = Optional.empty();

  /** The number of bytes applied since the last report to the event loop. */
  long unpublishedBytes;

  /** Whether the applier must check for progress to report after its current batch of work. */
  boolean dirty;

  /** The reason why this state machine is no longer called, or null if it has not failed. */
  @Nullable String failure;

  /**
   * Whether the event loop must be woken when entries are applied, because it has more to submit or
   * is shutting down. Set by the event loop, and accessible from any thread.
   */
  public volatile boolean notifyLoopOnProgress;

  public StateMachineHandle(int group, String name, StateMachine machine, GroupMetrics metrics) {
    this.group = group;
    this.name = name;
    this.machine = machine;
    this.metrics = metrics;
    this.reportedPosition = machine.applied();
  }

  /** Removes and returns all queries that wait. */
  List<ApplierWork.Query> takeQueries() {
    List<ApplierWork.Query> all = new ArrayList<>(waiting);
    all.addAll(loading);
    waiting.clear();
    loading.clear();
    return all;
  }
}
