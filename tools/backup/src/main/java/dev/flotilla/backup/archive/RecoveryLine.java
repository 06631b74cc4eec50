package dev.flotilla.backup.archive;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.format.ArchiveException;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.kv.move.MoveExecutor;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.archive.v1.CutPosition;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.raft.fsm.CommittedEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Computes a recovery line, as in rollback recovery: the position at which each group's log ends
 * for a time between two cuts (recorded consistent sets of log positions). The line is used to
 * restore keys as they were just before a bulk deletion such as FLUSHDB. Timestamps alone are not
 * enough, because the clocks of groups and balancers differ slightly:
 *
 * <ul>
 *   <li>The first deletes may have timestamps before the deletion's start time. So the time moves
 *       back to the first such delete within the clock tolerance.
 *   <li>A step of two-phase commit may have an earlier timestamp than a step that caused it. So a
 *       log is rolled back until it has no step whose cause is missing.
 *   <li>A moved slot contains the source group's writes up to the freeze. Without that part of the
 *       source's log, a transaction would show only in the moved slot. So the freeze counts as the
 *       prepare phase of a move, and the arrival of the last page as its commit.
 * </ul>
 */
final class RecoveryLine {
  private static final long CLOCK_TOLERANCE_MILLIS = 1_000;

  /** Limits the memory for entries and steps to about 50 MiB. */
  private static final int MAX_ITEMS = 400_000;

  /** The phases of two-phase commit, in causal order. */
  private enum Phase {
    PREPARE,
    COMMIT,
    RESOLVE,
    FORGET
  }

  private record Position(int group, long index, long term, long timestampMillis) {}

  private record Step(Position position, Phase phase) {}

  private final long wantedMillis;
  private final ByteString prefix;
  private final Map<Integer, List<Position>> logs = new TreeMap<>();
  private final Map<Attempt, List<Step>> attempts = new LinkedHashMap<>();
  private final Map<Long, List<Step>> moves = new LinkedHashMap<>();
  private long lineMillis;
  private int items;

  /** The deletion of the keys with {@code prefix} must come after the line. */
  RecoveryLine(long wantedMillis, ByteString prefix) {
    this.wantedMillis = wantedMillis;
    this.prefix = prefix;
    lineMillis = wantedMillis;
  }

  /**
   * Adds the next entries of a group that stores keys by slot. All entries between the two cuts
   * must be added before {@link #advance}.
   */
  void add(ArchivedEntries next) throws ArchiveException {
    for (CommittedEntry entry : next.entries()) {
      if (++items > MAX_ITEMS) {
        throw ArchiveException.refused("there are too many writes between two cuts");
      }
      Position position =
          new Position(next.group(), entry.index(), entry.term(), entry.stampMillis());
      logs.computeIfAbsent(next.group(), _ -> new ArrayList<>()).add(position);
      for (byte[] bytes : entry.commands()) {
        Command command = Messages.parse(Command.parser(), bytes);
        if (command != null && command.getOpCase() != Command.OpCase.OP_NOT_SET) {
          inspect(command, position);
        } else if (MoveExecutor.parse(bytes) instanceof MoveCommand move) {
          inspect(move, position);
        }
      }
    }
  }

  private void inspect(Command command, Position position) {
    switch (command.getOpCase()) {
      case BATCH -> command.getBatch().getCommandsList().forEach(inner -> inspect(inner, position));
      case DELETE -> {
        // A bulk deletion sends unconditional deletes. Redis's DEL does not: its delete requires
        // the key to be unchanged since the balancer read it.
        if (!command.getDelete().hasCondition() && deletesChosenKey(command)) {
          endBeforeDeletion(position);
        }
      }
      case PREPARE_FLUSH -> {
        addStep(command.getPrepareFlush().getAttempt(), position, Phase.PREPARE);
        int restored = Databases.overlapping(KeyInterval.ofPrefix(prefix));
        if ((command.getPrepareFlush().getDatabases() & restored) != 0) {
          endBeforeDeletion(position);
        }
      }
      case PREPARE -> {
        addStep(command.getPrepare().getAttempt(), position, Phase.PREPARE);
        command.getPrepare().getPart().getOpsList().forEach(op -> inspect(op, position));
      }
      case LARGE_STEP -> {
        // A large transaction locks its keys and stages its writes in several commands.
        addStep(command.getLargeStep().getAttempt(), position, Phase.PREPARE);
        // A flush within a MULTI or a script runs as one. Its deletes have conditions for the keys
        // that it has read, so every delete counts.
        if (command.getLargeStep().getOpsList().stream().anyMatch(this::deletesChosenKey)) {
          endBeforeDeletion(position);
        }
      }
      case COMMIT -> {
        command.getCommit().getPart().getOpsList().forEach(op -> inspect(op, position));
        // A commit that lists no locks had no prepare phase.
        if (command.getCommit().getLocksCount() > 0) {
          addStep(command.getCommit().getAttempt(), position, Phase.COMMIT);
        }
      }
      case RESOLVE -> addStep(command.getResolve().getAttempt(), position, Phase.RESOLVE);
      case FORGET ->
          command
              .getForget()
              .getAttemptsList()
              .forEach(attempt -> addStep(attempt, position, Phase.FORGET));
      default -> {}
    }
  }

  private void inspect(MoveCommand move, Position position) {
    if (move.hasFreeze() || move.getImportPage().getPage().hasSeal()) {
      items++;
      moves
          .computeIfAbsent(move.getMoveId(), _ -> new ArrayList<>())
          .add(new Step(position, move.hasFreeze() ? Phase.PREPARE : Phase.COMMIT));
    }
  }

  private boolean deletesChosenKey(Command op) {
    return op.hasDelete() && op.getDelete().getKey().startsWith(prefix);
  }

  /** Moves the line back to a deletion that is within the clock tolerance. */
  private void endBeforeDeletion(Position position) {
    if (position.timestampMillis >= wantedMillis - CLOCK_TOLERANCE_MILLIS) {
      lineMillis = Math.min(lineMillis, position.timestampMillis);
    }
  }

  private void addStep(Attempt attempt, Position position, Phase phase) {
    items++;
    attempts.computeIfAbsent(attempt, _ -> new ArrayList<>()).add(new Step(position, phase));
  }

  /**
   * Returns the earlier cut advanced to the recovery line. The result includes every entry that is
   * older than the result's timestamp.
   */
  ArchivedCut advance(ArchivedCut cut) {
    long endMillis = lineMillis;
    for (List<Position> log : logs.values()) {
      log.stream()
          .filter(position -> position.timestampMillis >= endMillis)
          .findFirst()
          .ifPresent(this::truncate);
    }
    // Each iteration but the last shortens a log, so the loop terminates.
    for (boolean changed = true; changed; ) {
      changed = false;
      for (List<Step> steps : attempts.values()) {
        changed |= rollBack(steps);
      }
      for (List<Step> steps : moves.values()) {
        changed |= rollBack(steps);
      }
    }
    ArchivedCut.Builder line =
        ArchivedCut.newBuilder().setMillis(Math.max(cut.getMillis(), lineMillis));
    for (CutPosition start : cut.getPositionsList()) {
      List<Position> log = logs.getOrDefault(start.getGroup(), List.of());
      line.addPositions(
          log.isEmpty()
              ? start
              : start.toBuilder()
                  .setIndex(log.getLast().index)
                  .setTerm(log.getLast().term)
                  .clearStateHash()
                  .build());
    }
    return line.build();
  }

  /**
   * Drops the steps of a transaction attempt or a move that follow a missing phase, and returns
   * whether there were any.
   */
  private boolean rollBack(List<Step> steps) {
    Phase missing =
        steps.stream()
            .filter(step -> !includes(step.position))
            .map(Step::phase)
            .min(Comparator.naturalOrder())
            .orElse(Phase.FORGET);
    List<Step> orphans =
        steps.stream()
            .filter(step -> step.phase.compareTo(missing) > 0 && includes(step.position))
            .toList();
    orphans.forEach(step -> truncate(step.position));
    return !orphans.isEmpty();
  }

  private boolean includes(Position position) {
    List<Position> log = logOf(position);
    return !log.isEmpty() && position.index <= log.getLast().index;
  }

  private void truncate(Position from) {
    lineMillis = Math.min(lineMillis, from.timestampMillis);
    while (includes(from)) {
      logOf(from).removeLast();
    }
  }

  private List<Position> logOf(Position position) {
    return Objects.requireNonNull(logs.get(position.group));
  }
}
