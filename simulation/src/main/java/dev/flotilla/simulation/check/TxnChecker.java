package dev.flotilla.simulation.check;

import static dev.flotilla.simulation.world.Protobufs.oneLine;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Commit;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.RangeOrder;
import dev.flotilla.simulation.check.PartWrites.KeyEffect;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Marks;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Checks the two-phase commit steps of all simulated groups against an independent model of locks,
 * decisions and fences. The model is keyed by slot instead of by group, so it also detects state
 * that a slot migration loses.
 *
 * <p>Prepare stores writes in numbered locks. Commit stores a decision, which lists those numbers,
 * in the transaction's primary slot ("anchor" on the wire). Resolve applies or drops locks, and
 * Forget deletes the decision. Abort raises the primary slot's fence to the attempt's ballot (a
 * number that reflects its start time), and Commit requires a ballot above the fence. {@link
 * IntentChecker} covers large transactions, whose locks are called intents. The invariants are:
 *
 * <ul>
 *   <li>A lock is applied once if a decision lists it, and otherwise never. Nothing else changes
 *       its keys.
 *   <li>A request id has one response and at most one decision. Fences never decrease.
 *   <li>Only committed writes enter the {@link KeyHistory}, against which watches and listings are
 *       checked.
 *   <li>After the faults have ended, no lock or decision remains {@link #unfinished}.
 * </ul>
 */
public final class TxnChecker {
  private static final String APPLIED = "a lock is applied exactly if a decision lists it";
  private static final String UNCHANGED = "nothing else changes a locked key";
  private static final String ONE_ANSWER = "a number has one answer and at most one decision";
  private static final String FENCES = "fences never fall";

  /** A Commit that has stored a decision. */
  public record Decided(long atNanos, Command commit) {}

  /** An attempt's identity, with a hash code that is equal in every JVM. */
  private record AttemptId(long ballot, long random) {
    AttemptId(Attempt attempt) {
      this(attempt.getBallot(), attempt.getRandom());
    }
  }

  private record Place(AttemptId attempt, int slot) {}

  /**
   * An attempt's lock on its keys in one slot.
   *
   * @param group the group in which the lock was acquired
   */
  private record Lock(int group, Place place, long number, List<KeyEffect> keys) {}

  private record Decision(int group, Attempt attempt, List<SlotLock> locks) {}

  private record Fence(int group, long ballot) {}

  private record CallerNumber(long high, long low, long seq) {}

  private record Stored(AttemptId attempt, CommandResult answer) {}

  private final World world;
  private final Marks marks;
  private final SlotOwnership owners;
  private final KeyHistory history;
  private final IntentChecker intents;
  private final Map<Place, Lock> locks = new HashMap<>();
  private final Set<Place> released = new HashSet<>();
  private final SortedMap<ByteString, Lock> lockedKeys = new TreeMap<>(RangeOrder.BYTES);
  private final Map<AttemptId, Decision> decisions = new LinkedHashMap<>();
  private final Map<Integer, Fence> fences = new HashMap<>();
  private final Map<CallerNumber, Stored> answers = new HashMap<>();
  private final List<Decided> decided = new ArrayList<>();

  public TxnChecker(World world, SlotOwnership owners, KeyHistory history) {
    this.world = world;
    this.marks = world.marks();
    this.owners = owners;
    this.history = history;
    this.intents = new IntentChecker(marks, owners, key -> lockedKeys.get(key) != null);
  }

  /** Describes the remaining locks and decisions, or returns an empty list if there are none. */
  public List<String> unfinished() {
    return lockedKeys.isEmpty() && decisions.isEmpty() && intents.headerCount() == 0
        ? List.of()
        : List.of(
            "%d decisions and %d headers are left, and locks on %s"
                .formatted(
                    decisions.size(),
                    intents.headerCount(),
                    lockedKeys.keySet().stream().map(ByteString::toStringUtf8).toList()));
  }

  /** Returns the highest ballot that was aborted in this primary slot, or 0 if there is none. */
  public long highestAborted(int slot) {
    return fence(slot).ballot;
  }

  /** Returns the attempts whose decisions are still stored, oldest first. */
  public List<Attempt> openDecisions() {
    return decisions.values().stream().map(Decision::attempt).toList();
  }

  /** Returns all Commits that have stored a decision, oldest first. */
  public List<Decided> decided() {
    return List.copyOf(decided);
  }

  /** Checks a step that a group has applied. */
  void stepped(AppliedStep step) {
    Command command = step.command();
    switch (step.result().getStatus()) {
      case STATUS_WRONG_SHARD, STATUS_SLOT_MOVING -> refused(step);
      case STATUS_SESSION_EXPIRED -> marks.hit(Mark.SESSION_EXPIRED);
      case STATUS_INVALID -> throw step.breaks("the steps of transactions are valid", "refused");
      default -> {
        switch (command.getOpCase()) {
          case PREPARE -> prepared(step, command.getPrepare());
          case LARGE_STEP -> intents.stepped(step, command.getLargeStep());
          case COMMIT -> committed(step, command.getCommit());
          case RESOLVE -> resolved(step, command.getResolve());
          case FORGET -> command.getForget().getAttemptsList().forEach(it -> forgot(step, it));
          default -> aborted(step, command.getAbort().getAttempt());
        }
      }
    }
  }

  private void refused(AppliedStep step) {
    if (!step.result().hasLocked()) {
      marks.hit(step.command().hasResolve() ? Mark.RESOLVE_MET_MOVE : Mark.TXN_STEP_MET_MOVE);
      return;
    }
    Attempt holder = step.result().getLocked().getAttempt();
    metLock(step.result().getLocked().getKey(), Mark.TXN_MET_LOCK);
    intents.refused(step);
    marks.hitIf(holder.equals(step.command().getPrepare().getAttempt()), Mark.PREPARE_MET_OWN_LOCK);
  }

  /** Checks that a key that a group has reported as locked is also locked in the model. */
  void metLock(ByteString key, Mark mark) {
    marks.hit(mark);
    marks.hitIf(intents.mayLock(key), Mark.WRITE_MET_INTENT);
    if (!lockedKeys.containsKey(key) && !intents.mayLock(key)) {
      throw new Violation(APPLIED, key.toStringUtf8() + " is still locked after its Resolve");
    }
  }

  /** Checks that a non-transactional write did not execute on a locked key. */
  void written(int group, long index, ByteString key) {
    intents.requireFree(key);
    if (lockedKeys.containsKey(key)) {
      throw new Violation(
          UNCHANGED, "g%d at %d writes %s".formatted(group, index, key.toStringUtf8()));
    }
  }

  /** Checks a large transaction's read that was served from the newest state of its group. */
  void readByOwner(Query query, QueryResult answer) {
    intents.read(query.getSnapshot(), answer);
  }

  /** Checks a Get that was served from the newest state of the key's group. */
  void read(Query query, QueryResult answer) {
    Lock lock = lockedKeys.get(query.getGet().getKey());
    if (lock == null || query.getIgnoresLocks()) {
      return;
    }
    for (KeyEffect key : lock.keys) {
      if (key.key().equals(query.getGet().getKey())) {
        if (key.existed() && answer.getStatus() == Status.STATUS_NOT_FOUND) {
          throw new Violation(UNCHANGED, key.key().toStringUtf8() + " has expired under its lock");
        }
        marks.hitIf(
            key.change() != null && answer.getStatus() == Status.STATUS_OK,
            Mark.READ_PASSED_LATER_LOCK);
      }
    }
  }

  private void requireServed(AppliedStep step, int slot) {
    owners.answered(step.group(), step.index(), slot, Status.STATUS_OK);
  }

  private List<KeyEffect> evaluated(AppliedStep step, Part part, List<CommandResult> results) {
    List<KeyEffect> keys = PartWrites.of(part, results);
    for (KeyEffect key : keys) {
      requireServed(step, key.slot());
      intents.requireFree(key.key());
      if (lockedKeys.containsKey(key.key())) {
        throw step.breaks(UNCHANGED, key.key().toStringUtf8() + " is locked");
      }
    }
    return keys;
  }

  private void prepared(AppliedStep step, Prepare prepare) {
    if (step.result().getStatus() != Status.STATUS_OK) {
      return;
    }
    List<KeyEffect> keys = evaluated(step, prepare.getPart(), step.result().getResultsList());
    for (SlotLock taken : step.result().getLocksList()) {
      Place place = new Place(new AttemptId(prepare.getAttempt()), taken.getSlot());
      List<KeyEffect> inSlot = keys.stream().filter(key -> key.slot() == place.slot).toList();
      Lock lock = new Lock(step.group(), place, taken.getNumber(), inSlot);
      locks.put(place, lock);
      inSlot.forEach(key -> lockedKeys.put(key.key(), lock));
      owners.written(step.group(), place.slot, lock.number);
      marks.hitIf(released.contains(place), Mark.LATE_PREPARE_LOCKED_AGAIN);
    }
  }

  private void committed(AppliedStep step, Commit commit) {
    int anchor = commit.getAttempt().getAnchorSlot();
    requireServed(step, anchor);
    if (step.result().getStatus() == Status.STATUS_FENCED && commit.getLarge()) {
      intents.commitRefused(step, commit);
    } else if (step.result().getStatus() == Status.STATUS_FENCED) {
      Fence fence = fence(anchor);
      if (step.result().getFence() < fence.ballot) {
        throw step.breaks(FENCES, "it was at " + fence.ballot);
      }
      marks.hitIf(commit.getKeep() != Keep.KEEP_NOTHING, Mark.COMMIT_FENCED);
      marks.hitIf(fence.group != step.group(), Mark.FENCE_MOVED);
    } else if (commit.getKeep() == Keep.KEEP_NOTHING) {
      if (commit.getLocksCount() > 0) {
        requireAboveFence(step, commit.getAttempt());
        marks.hit(Mark.SNAPSHOT_TOOK_LOCKS);
      }
    } else if (isFirstAnswer(step, commit)) {
      marks.hitIf(commit.hasFailure(), Mark.FAILURE_OF_PREPARE_STORED);
      if (!step.result().hasFailedOp()) {
        evaluated(step, commit.getPart(), ownResults(commit, step.result()))
            .forEach(key -> changed(step, key));
        marks.hitIf(commit.getLocksCount() == 0, Mark.TXN_IN_ONE_GROUP);
        if (commit.getLocksCount() > 0) {
          decide(step, commit);
        }
      }
    }
    if (step.result().getStatus() != Status.STATUS_FENCED) {
      requireDecisionInAnswer(step, commit.getAttempt());
    }
  }

  private static List<CommandResult> ownResults(Commit commit, CommandResult answer) {
    Part part = commit.getPart();
    return commit.getKeep() != Keep.KEEP_RESULTS || part.getPositionsCount() == 0
        ? answer.getResultsList()
        : IntStream.range(0, part.getOpsCount())
            .mapToObj(i -> answer.getResults(part.getPositions(i)))
            .toList();
  }

  /**
   * Returns whether this is the request's first response, and otherwise checks that it equals the
   * first. The request id excludes the slot, so this also detects a transaction that uses two
   * primary slots.
   */
  private boolean isFirstAnswer(AppliedStep step, Commit commit) {
    Command command = step.command();
    CommandResult.Builder answer = step.result().toBuilder().clearLocks();
    if (commit.getKeep() == Keep.KEEP_OUTCOME) {
      answer.clearResults().clearResultsOmitted();
    }
    Stored now = new Stored(new AttemptId(commit.getAttempt()), answer.build());
    Stored first =
        answers.putIfAbsent(
            new CallerNumber(command.getClientIdHigh(), command.getClientIdLow(), command.getSeq()),
            now);
    if (first == null) {
      return true;
    }
    boolean ranAgain = commit.getKeep() == Keep.KEEP_OUTCOME && step.result().getResultsCount() > 0;
    if (ranAgain || !first.answer.equals(now.answer)) {
      throw step.breaks(ONE_ANSWER, "the first was {" + oneLine(first.answer) + "}");
    }
    marks.hit(
        first.attempt.equals(now.attempt)
            ? Mark.COMMIT_ANSWERED_FROM_SESSION
            : Mark.ANSWER_OF_ANOTHER_ATTEMPT);
    return false;
  }

  private void requireAboveFence(AppliedStep step, Attempt attempt) {
    long fence = fence(attempt.getAnchorSlot()).ballot;
    if (attempt.getBallot() <= fence) {
      throw step.breaks(FENCES, "an Abort has raised it to " + fence);
    }
  }

  private void decide(AppliedStep step, Commit commit) {
    Attempt attempt = commit.getAttempt();
    if (commit.getLarge()) {
      intents.committed(step, commit);
    } else {
      decideLocks(step, commit);
    }
    decisions.put(
        new AttemptId(attempt), new Decision(step.group(), attempt, commit.getLocksList()));
    decided.add(new Decided(world.timeline().nowNanos(), step.command()));
    marks.hit(Mark.TXN_DECIDED);
  }

  private void decideLocks(AppliedStep step, Commit commit) {
    Attempt attempt = commit.getAttempt();
    requireAboveFence(step, attempt);
    for (SlotLock listed : commit.getLocksList()) {
      Lock lock = locks.get(new Place(new AttemptId(attempt), listed.getSlot()));
      if (lock == null || lock.number != listed.getNumber()) {
        throw step.breaks(APPLIED, "the lock in slot " + listed.getSlot() + " is gone");
      }
      for (KeyEffect key : lock.keys) {
        if (key.change() != null) {
          history.decided(key.change());
        }
      }
    }
  }

  private void changed(AppliedStep step, KeyEffect key) {
    Event change = key.change();
    if (change != null) {
      history.add(step.group(), PartWrites.at(step.index(), change), false);
    }
  }

  private void resolved(AppliedStep step, Resolve resolve) {
    intents.resolved(step, resolve);
    AttemptId attempt = new AttemptId(resolve.getAttempt());
    for (SlotLock named : resolve.getLocksList()) {
      requireServed(step, named.getSlot());
      Lock lock = locks.remove(new Place(attempt, named.getSlot()));
      if (lock == null) {
        continue;
      }
      boolean applies = lock.number == named.getNumber();
      if (applies != isListed(lock)) {
        throw step.breaks(APPLIED, applies ? "none lists it" : "a listed one is dropped");
      }
      released.add(lock.place);
      for (KeyEffect key : lock.keys) {
        lockedKeys.remove(key.key());
        if (applies) {
          changed(step, key);
        }
      }
      marks.hitIf(!applies && named.getNumber() != 0, Mark.LOCK_OF_ANOTHER_NUMBER_DROPPED);
      marks.hitIf(applies && lock.group != step.group(), Mark.LOCK_MOVED);
    }
  }

  private boolean isListed(Lock lock) {
    Decision decision = decisions.get(lock.place.attempt);
    return decision != null
        && decision.locks.stream()
            .anyMatch(it -> it.getSlot() == lock.place.slot && it.getNumber() == lock.number);
  }

  private void forgot(AppliedStep step, Attempt attempt) {
    requireServed(step, attempt.getAnchorSlot());
    AttemptId id = new AttemptId(attempt);
    Decision decision = decisions.get(id);
    if (decision == null) {
      return;
    }
    for (SlotLock listed : decision.locks) {
      Lock lock = locks.get(new Place(id, listed.getSlot()));
      if ((lock != null && isListed(lock)) || intents.needsDecision(attempt, listed.getSlot())) {
        throw step.breaks(APPLIED, "slot " + listed.getSlot() + " still needs the decision");
      }
    }
    decisions.remove(id);
    marks.hitIf(decision.group != step.group(), Mark.DECISION_MOVED);
  }

  private void aborted(AppliedStep step, Attempt attempt) {
    int anchor = attempt.getAnchorSlot();
    requireServed(step, anchor);
    requireDecisionInAnswer(step, attempt);
    boolean hasDecision = step.result().getLocksCount() > 0;
    if (!hasDecision) {
      intents.aborted(step, attempt);
    }
    if (step.result().getStatus() == Status.STATUS_IN_PROGRESS) {
      return;
    }
    marks.hit(hasDecision ? Mark.ABORT_FOUND_DECISION : Mark.ATTEMPT_ABORTED);
    if (!hasDecision && attempt.getBallot() > fence(anchor).ballot) {
      fences.put(anchor, new Fence(step.group(), attempt.getBallot()));
    }
  }

  private Fence fence(int slot) {
    return fences.getOrDefault(slot, new Fence(0, 0));
  }

  private void requireDecisionInAnswer(AppliedStep step, Attempt attempt) {
    Decision decision = decisions.get(new AttemptId(attempt));
    List<SlotLock> listed = decision == null ? List.of() : decision.locks;
    if (listed.size() != step.result().getLocksCount()
        || !listed.containsAll(step.result().getLocksList())) {
      throw step.breaks(ONE_ANSWER, "its decision lists " + listed.size() + " locks");
    }
  }
}
