package dev.flotilla.simulation.check;

import static dev.flotilla.simulation.world.Protobufs.oneLine;
import static dev.flotilla.simulation.world.Protobufs.parse;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.quota.QuotaSteps;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Evict;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.QuotaResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.check.KeyHistory.CommandId;
import dev.flotilla.simulation.check.KeyHistory.Effect;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.CoverageMarks;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks the commands and queries of one simulated group that owns slots, as opposed to an
 * etcd-style group. Within a slot, each pair of client id and sequence number identifies one
 * command, which takes effect at most once and always gets the same response, even after a move
 * (slot migration) to another group. Coverage marks count the situations that a run has reached.
 */
public final class KvCommandChecker implements CommandChecker {
  private final int group;
  private final CoverageMarks marks;

  /**
   * Tracks which group serves each slot. {@code checkResponse} verifies that a group executed a
   * request if and only if it served the slot.
   */
  private final SlotOwnership slotOwnership;

  private final KeyHistory history;
  private final TxnChecker transactions;
  private long clockMillis;
  private long lastIndex;

  /** The events that watchers must see, excluding expirations. */
  private final List<Event> changes = new ArrayList<>();

  public KvCommandChecker(
      int group,
      CoverageMarks marks,
      SlotOwnership slotOwnership,
      KeyHistory history,
      TxnChecker transactions) {
    this.transactions = transactions;
    this.history = history;
    this.group = group;
    this.marks = marks;
    this.slotOwnership = slotOwnership;
  }

  @Override
  public void onApplied(CommittedEntry entry, List<byte[]> results) {
    clockMillis = Math.max(clockMillis, entry.stampMillis());
    lastIndex = entry.index();
    transactions.advanceClock(group, clockMillis);
    for (int i = 0; i < results.size(); i++) {
      byte[] bytes = entry.commands().get(i);
      Command command = parse(Command.parser(), bytes);
      QuotaCommand quotaCommand = entry.fromClients() ? null : QuotaSteps.parse(bytes);
      if (quotaCommand != null) {
        checkEviction(
            entry.index(), quotaCommand.getEvict(), parse(QuotaResult.parser(), results.get(i)));
      } else if (!entry.fromClients() && command.getOpCase() == Command.OpCase.OP_NOT_SET) {
        // A step of a move is another message type, which parses as a Command without an operation.
        slotOwnership.checkMoveStep(
            group,
            entry.index(),
            parse(MoveCommand.parser(), bytes),
            parse(MoveResult.parser(), results.get(i)));
      } else {
        checkCommand(entry.index(), command, parse(CommandResult.parser(), results.get(i)));
      }
    }
  }

  /**
   * Checks that a storage quota evicted only eligible keys, and applies the checks for a delete to
   * each. The simulated quotas may evict only under {@code CACHE_PREFIX}, and under {@code
   * VOLATILE_PREFIX}, where all keys have a TTL. The result has the revision of each candidate's
   * (victim's) delete, or 0 if the key was kept.
   */
  private void checkEviction(long index, Evict evict, QuotaResult result) {
    for (int i = 0; i < result.getDeletesCount(); i++) {
      ByteString key = evict.getVictims(i).getKey();
      marks.hit(result.getDeletes(i) == 0 ? CoverageMark.VICTIM_SPARED : CoverageMark.KEY_EVICTED);
      if (result.getDeletes(i) == 0) {
        continue;
      }
      if (!key.toStringUtf8().startsWith(QuotaChecks.CACHE_PREFIX)
          && !key.toStringUtf8().startsWith(QuotaChecks.VOLATILE_PREFIX)) {
        throw new Violation(
            QuotaChecks.EVICTION_RULE, "g%d at %d: %s".formatted(group, index, key.toStringUtf8()));
      }
      slotOwnership.checkResponse(group, index, Slots.of(key), Status.STATUS_OK);
      recordWrite(
          index,
          key,
          Command.newBuilder().setDelete(Delete.newBuilder().setKey(key)).build(),
          CommandResult.newBuilder().setStatus(Status.STATUS_OK).setExisted(true).build());
    }
  }

  private void checkCommand(long index, Command command, CommandResult result) {
    switch (command.getOpCase()) {
      case ASSIGN_SLOTS -> {
        if (result.getStatus() == Status.STATUS_OK) {
          slotOwnership.recordAssignment(group, index, command.getAssignSlots());
        }
      }
      case BATCH -> checkBatch(index, command, result);
      // The steps of two-phase commit, and of large transactions (which use two-phase locking).
      case PREPARE, COMMIT, RESOLVE, FORGET, ABORT, LARGE_STEP, PREPARE_FLUSH, RANGE_STEP ->
          transactions.checkStep(new AppliedStep(group, index, clockMillis, command, result));
      // A tick advances the group's clock, so that keys expire.
      case TICK -> marks.hit(CoverageMark.KEY_EXPIRED);
      case OP_NOT_SET -> {}
      default -> checkAppliedOnce(index, keyOf(command), command, result);
    }
  }

  private void checkBatch(long index, Command command, CommandResult result) {
    // A batch of writes may span slots, but has one sequence number, which is deduplicated in the
    // slot that the batch names as its session slot.
    if (!isFirstExecution(index, command.getBatch().getSessionSlot(), command, result)) {
      marks.hitIf(result.getStatus() == Status.STATUS_OK, CoverageMark.BATCH_ANSWERED_FROM_SESSION);
      return;
    }
    marks.hit(CoverageMark.BATCH_APPLIED);
    for (int i = 0; i < command.getBatch().getCommandsCount(); i++) {
      Command write = command.getBatch().getCommands(i);
      CommandResult writeResult = result.getResults(i);
      ByteString key = keyOf(write);
      // A skipped write had no effect, and its client must resend it separately.
      if (writeResult.getStatus() == Status.STATUS_SKIPPED) {
        marks.hit(CoverageMark.WRITE_OF_BATCH_SKIPPED);
      } else {
        slotOwnership.checkResponse(
            group, index, Slots.of(key.toByteArray()), writeResult.getStatus());
        recordWrite(index, key, write, writeResult);
      }
    }
  }

  private static ByteString keyOf(Command write) {
    CommandOperation operation = CommandOperation.of(write);
    if (!operation.isSingleKey()) {
      throw new IllegalArgumentException("not a write: " + oneLine(write));
    }
    return operation.key(write);
  }

  private void checkAppliedOnce(long index, ByteString key, Command command, CommandResult result) {
    if (result.hasLocked()) {
      transactions.checkLockConflict(key, CoverageMark.WRITE_MET_LOCK);
    } else if (isFirstExecution(index, Slots.of(key.toByteArray()), command, result)) {
      recordWrite(index, key, command, result);
    }
  }

  private void recordWrite(long index, ByteString key, Command write, CommandResult result) {
    int slot = Slots.of(key.toByteArray());
    slotOwnership.recordAccess(slot, clockMillis);
    // No transaction may hold a lock on the key.
    transactions.checkWrite(group, index, key);
    if (result.getStatus() != Status.STATUS_OK) {
      return;
    }
    // Only one request increments each of these counters, so the sum must be 1.
    if (key.startsWith(KeyHistory.INCREMENT_ONCE_PREFIX) && result.getNumber() != 1) {
      throw new Violation(
          "each write of a batch takes effect once",
          "g%d: %s is %d at %d".formatted(group, key.toStringUtf8(), result.getNumber(), index));
    }
    if (write.hasPut() || write.hasAdd()) {
      slotOwnership.recordRevision(group, slot, result.getRevision());
    }
    recordChange(index, key, write, result);
  }

  /**
   * Checks a command against earlier commands with the same slot, client id and sequence number.
   *
   * @return whether this is the command's first execution
   */
  private boolean isFirstExecution(long index, int slot, Command command, CommandResult result) {
    slotOwnership.checkResponse(group, index, slot, result.getStatus());
    boolean executed =
        result.getStatus() == Status.STATUS_OK
            || result.getStatus() == Status.STATUS_CONDITION_FAILED
            || result.getStatus() == Status.STATUS_OUT_OF_BOUNDS;
    marks.hitIf(result.getStatus() == Status.STATUS_SESSION_EXPIRED, CoverageMark.SESSION_EXPIRED);
    CommandId commandId =
        new CommandId(slot, command.getClientIdHigh(), command.getClientIdLow(), command.getSeq());
    // The client's watermark of received responses may differ between retries.
    Command content = command.toBuilder().clearAckedBelow().build();
    Effect first = history.effects.get(commandId);
    marks.hitIf(
        first != null
            && result.getStatus() == Status.STATUS_INVALID
            && !first.command().equals(content),
        CoverageMark.REUSED_NUMBER_REFUSED);
    if (!executed || command.getSeq() == 0) {
      return false;
    }
    if (first == null) {
      history.effects.put(commandId, new Effect(group, index, content, result));
      slotOwnership.recordAccess(slot, clockMillis);
      return true;
    }
    if (!first.command().equals(content)) {
      throw new Violation(
          "a number belongs to one command",
          "g%d: %s was {%s} at %d and {%s} at %d"
              .formatted(
                  group,
                  commandId,
                  oneLine(first.command()),
                  first.index(),
                  oneLine(content),
                  index));
    }
    marks.hit(CoverageMark.ANSWERED_FROM_SESSION);
    marks.hitIf(first.group() != group, CoverageMark.RETRY_ANSWERED_BY_NEW_OWNER);
    if (!first.result().equals(result)) {
      throw new Violation(
          "each (client, seq) takes effect once",
          "g%d: %s gave {%s} at %d and {%s} at %d"
              .formatted(
                  group,
                  commandId,
                  oneLine(first.result()),
                  first.index(),
                  oneLine(result),
                  index));
    }
    return false;
  }

  private void recordChange(long index, ByteString key, Command command, CommandResult result) {
    Event change = KeyEffects.change(key, command, result);
    if (change != null) {
      Event event = KeyEffects.withRevision(index, change);
      changes.add(event);
      history.add(group, event, command.hasPut());
    }
  }

  /**
   * Returns the changes at log indexes [from, next) to keys with the prefix. The keys must have no
   * TTL.
   */
  public List<Event> changes(ByteString prefix, long from, long next) {
    return changes.stream()
        .filter(change -> change.getKv().getModRevision() >= from)
        .filter(change -> change.getKv().getModRevision() < next)
        .filter(change -> change.getKv().getKey().startsWith(prefix))
        .toList();
  }

  /** Returns the timestamp of the newest entry. */
  public long clockMillis() {
    return clockMillis;
  }

  /** Returns the log index of the newest change, or 0 if there is none. */
  public long lastChangeIndex() {
    return changes.isEmpty() ? 0 : changes.getLast().getKv().getModRevision();
  }

  @Override
  public void onQueried(int node, long index, byte[] queryBytes, byte[] result) {
    Query query = parse(Query.parser(), queryBytes);
    // A snapshot query reads several keys at one instant. If a large (two-phase locking)
    // transaction sent the query, the field "owner" names that transaction.
    if (query.getSnapshot().hasOwner() && index == lastIndex) {
      transactions.checkLargeTxnRead(query, parse(QueryResult.parser(), result));
    }
    if (!query.hasGet() && !query.hasList()) {
      return;
    }
    QueryResult response = parse(QueryResult.parser(), result);
    // The epoch is the version of the group's slot assignment.
    long epoch = slotOwnership.servedAt(group, index).epoch();
    if (response.getEpoch() != epoch) {
      throw new Violation(
          "a group reports the epoch of its last move",
          "g%d n%d at %d: %d, not %d".formatted(group, node, index, response.getEpoch(), epoch));
    }
    for (KeyInfo listed : response.getKeysList()) {
      slotOwnership.checkResponse(
          group, index, Slots.of(listed.getKey().toByteArray()), response.getStatus());
    }
    if (response.hasLocked()) {
      marks.hit(query.hasGet() ? CoverageMark.READ_MET_LOCK : CoverageMark.LIST_MET_LOCK);
    } else if (query.hasGet()) {
      checkGet(node, index, query.getGet().getKey(), response);
      if (index == lastIndex) {
        transactions.checkRead(query, response);
      }
    }
  }

  /**
   * Checks a read of one key. An expired key must be absent even before it is physically deleted
   * (H57 in docs/internals/hazards.md).
   */
  private void checkGet(int node, long index, ByteString key, QueryResult response) {
    int slot = Slots.of(key.toByteArray());
    slotOwnership.checkResponse(group, index, slot, response.getStatus());
    // Record the group's clock at this read. If the slot migrates, its new group must not serve it
    // at an earlier clock time, or an expired key could reappear. Keys under CHECKED_PREFIX are
    // skipped: clients also read them from lagging replicas, which may still answer after the slot
    // has migrated.
    if (!key.startsWith(KeyHistory.CHECKED_PREFIX)
        && slotOwnership.servedAt(group, index).slots().get(slot)) {
      slotOwnership.recordAccess(slot, response.getClockMillis());
    }
    if (response.getExpiresAtMillis() != 0
        && response.getExpiresAtMillis() <= response.getClockMillis()) {
      throw new Violation(
          "expired keys are absent",
          "g%d n%d: at %d a key was there that expired at %d"
              .formatted(group, node, response.getClockMillis(), response.getExpiresAtMillis()));
    }
  }
}
