package dev.flotilla.simulation.check;

import static dev.flotilla.simulation.world.Protobufs.parse;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.mvcc.v1.Command;
import dev.flotilla.proto.mvcc.v1.CommandResult;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the cluster state from the log of the metadata group, and checks each state change. A
 * move (slot migration) is committed or aborted exactly once, a slot is in at most one move, and
 * only a committed move changes the slot table. Coverage marks count the situations that a
 * simulation run has reached.
 */
public final class MetadataChecker implements CommandChecker {
  private final CoverageMarks marks;

  /** The metadata group's keys, with their values and revisions. */
  private final SortedMap<String, MetaCopy.Entry> entries = new TreeMap<>();

  /** The last record of every move that has begun, by id. */
  private final Map<Long, Move> moves = new TreeMap<>();

  private final List<BiConsumer<ClusterState, ClusterState>> checks = new ArrayList<>();
  private @Nullable ClusterState state;

  public MetadataChecker(CoverageMarks marks) {
    this.marks = marks;
  }

  /**
   * Returns the state as of the newest entry that any replica has applied, or null before the
   * cluster has bootstrapped.
   */
  public @Nullable ClusterState state() {
    return state;
  }

  /** Registers a check that receives the states before and after each change. */
  public void onChange(BiConsumer<ClusterState, ClusterState> check) {
    checks.add(check);
  }

  /** Returns the move with this id, or null if there is none. */
  public @Nullable Move move(long id) {
    return moves.get(id);
  }

  public boolean isRemoved(int group) {
    GroupSpec spec = state == null ? null : state.groupSpecs().get(group);
    return spec != null && spec.getState() == GroupState.GROUP_STATE_REMOVED;
  }

  @Override
  public void onApplied(CommittedEntry entry, List<byte[]> results) {
    for (int i = 0; i < results.size(); i++) {
      CommandResult result = parse(CommandResult.parser(), results.get(i));
      // Skip retries, whose responses carry the revision of the first attempt.
      if (result.getTxn().getSucceeded()
          && (state == null || result.getRevision() > state.revision())) {
        applyWrites(parse(Command.parser(), entry.commands().get(i)), result.getRevision());
      }
    }
  }

  private void applyWrites(Command command, long revision) {
    for (RequestOp op : command.getTxn().getSuccessList()) {
      if (op.hasRequestPut()) {
        entries.put(
            op.getRequestPut().getKey().toStringUtf8(),
            new MetaCopy.Entry(op.getRequestPut().getValue(), revision));
      } else {
        entries.remove(op.getRequestDeleteRange().getKey().toStringUtf8());
      }
    }
    ClusterState before = state;
    ClusterState after = ClusterState.of(new MetaCopy(revision, entries)).orElseThrow();
    state = after;
    if (before != null) {
      checkSlotTable(before, after, checkMoves(before, after));
      checkGroups(before, after);
      checks.forEach(check -> check.accept(before, after));
    }
  }

  /**
   * Checks the moves' phase transitions (from waiting to copying, and then to committed or
   * aborted), and returns the move that this change commits, if any.
   */
  private @Nullable Move checkMoves(ClusterState before, ClusterState after) {
    Move committed = null;
    BitSet moving = new BitSet();
    for (Move move : after.slotMoves().values()) {
      require(
          // A move's problem is its last error message. This one means that the source group's data
          // changed after it had frozen the slots (stopped writes to them).
          !move.getProblem().contains("keeps the moved slots"),
          "frozen slots do not change",
          move.getProblem(),
          after);
      // Keys expire by their group's clock, so a move waits while the clocks of its two groups
      // differ too much.
      marks.hitIf(move.getProblem().contains("clocks"), CoverageMark.MOVE_WAITED_FOR_CLOCKS);

      if (move.getPhase() == MovePhase.MOVE_PHASE_WAITING) {
        continue;
      }
      for (int slot : move.getSlotsList()) {
        require(!moving.get(slot), "a slot is in one move at most", "slot " + slot, after);
        moving.set(slot);
      }
      boolean copying = move.getPhase() == MovePhase.MOVE_PHASE_COPYING;
      // A move's id is the revision at which its record entered the copying phase.
      long id = copying ? after.revisionOf(StateKeys.SLOT_MOVES + move.getSource()) : move.getId();
      Move last = moves.put(id, move);
      if (last == null ? copying : last.getPhase() == move.getPhase()) {
        marks.hitIf(moving.cardinality() > move.getSlotsCount(), CoverageMark.PARALLEL_MOVES);
        continue;
      }
      require(
          last != null && last.getPhase() == MovePhase.MOVE_PHASE_COPYING,
          "a move is decided once",
          "move " + id,
          after);
      if (move.getPhase() == MovePhase.MOVE_PHASE_COMMITTED) {
        committed = move;
      }
      marks.hit(
          move.getPhase() == MovePhase.MOVE_PHASE_COMMITTED
              ? CoverageMark.MOVE_COMMITTED
              : CoverageMark.MOVE_ABORTED);
    }
    before
        .slotMoves()
        .forEach((source, move) -> {
          Move next = after.slotMoves().get(source);
          require(
              move.getPhase() != MovePhase.MOVE_PHASE_COPYING
                  || (next != null && next.getPhase() != MovePhase.MOVE_PHASE_WAITING),
              "a move is decided once",
              "the move from g" + source + " has ended without a decision",
              after);
        });
    return committed;
  }

  private static void checkSlotTable(
      ClusterState before, ClusterState after, @Nullable Move committed) {
    String rule = "only a committed move changes the table";
    if (committed == null) {
      require(
          before.revisionOf(StateKeys.SLOTS) == after.revisionOf(StateKeys.SLOTS),
          rule,
          "no move",
          after);
      return;
    }
    List<Integer> owners = new ArrayList<>(before.slots().owners());
    for (int slot : committed.getSlotsList()) {
      require(
          owners.set(slot, committed.getTarget()) == committed.getSource(),
          rule,
          "slot " + slot + " was not the source's",
          after);
    }
    require(owners.equals(after.slots().owners()), rule, "other slots have changed", after);
    // The epoch is the slot table's version. A group's epoch is that of the last change to its
    // slots.
    long epoch = after.slots().epoch();
    require(
        epoch > before.slots().epoch()
            && after.slots().epochOf(committed.getSource()) == epoch
            && after.slots().epochOf(committed.getTarget()) == epoch,
        "epochs never go back",
        "epoch " + epoch,
        after);
  }

  private void checkGroups(ClusterState before, ClusterState after) {
    before
        .groupSpecs()
        .forEach((id, previous) -> {
          GroupSpec spec = Objects.requireNonNull(after.groupSpecs().get(id));
          if (previous.getState() == GroupState.GROUP_STATE_REMOVED) {
            require(isRemoved(id), "the id of a group is used once", "g" + id, after);
          } else if (isRemoved(id)) {
            marks.hit(
                // A group has an entry in groupEpochs only if it has taken part in a move.
                after.slots().groupEpochs().containsKey(id)
                    ? CoverageMark.GROUP_REMOVED
                    : CoverageMark.EMPTY_GROUP_REMOVED);
          } else if (spec.getState() == GroupState.GROUP_STATE_ACTIVE) {
            marks.hitIf(
                // FOUNDING is the wire name for a group that is bootstrapping.
                previous.getState() == GroupState.GROUP_STATE_FOUNDING, CoverageMark.GROUP_ADDED);
            marks.hitIf(
                previous.getState() == GroupState.GROUP_STATE_DRAINING,
                CoverageMark.REMOVAL_REVERSED);
            marks.hitIf(previous.getWeight() != spec.getWeight(), CoverageMark.WEIGHT_CHANGED);
            marks.hitIf(
                id == Topology.METADATA_GROUP
                    && previous.hasReplicaMove()
                    && !spec.hasReplicaMove(),
                CoverageMark.META_REPLICA_MOVED);
          }
          require(
              !isRemoved(id)
                  || (after.slots().slotCount(id) == 0
                      && after.slotMoves().values().stream()
                          .noneMatch(move -> move.getSource() == id || move.getTarget() == id)),
              "a removed group has no slots",
              "g" + id,
              after);
        });
    marks.hitIf(after.addresses().size() < before.addresses().size(), CoverageMark.NODE_REMOVED);
  }

  private static void require(boolean condition, String rule, String detail, ClusterState state) {
    if (!condition) {
      throw new Violation(rule, detail + " at revision " + state.revision() + " of meta");
    }
  }

  @Override
  public void onQueried(int node, long index, byte[] query, byte[] result) {
    long revision = parse(QueryResult.parser(), result).getRevision();
    if (state != null && revision > state.revision()) {
      throw new Violation(
          "no replica is ahead of the log", "meta on n" + node + " is at " + revision);
    }
  }
}
