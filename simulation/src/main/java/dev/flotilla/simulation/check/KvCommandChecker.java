package dev.flotilla.simulation.check;

import static dev.flotilla.simulation.world.Protobufs.oneLine;
import static dev.flotilla.simulation.world.Protobufs.parse;

import com.google.protobuf.ByteString;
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
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.check.KeyHistory.Caller;
import dev.flotilla.simulation.check.KeyHistory.Effect;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Marks;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks the commands and queries of one simulated group of the sharded store. Within a slot, each
 * pair of client id and sequence number identifies one command, which takes effect at most once and
 * always gets the same response, even after a move (slot migration) to another group.
 */
public final class KvCommandChecker implements CommandChecker {
  private final int group;
  private final Marks marks;
  private final SlotOwnership owners;
  private final KeyHistory history;
  private final TxnChecker transactions;
  private long clockMillis;
  private long lastIndex;

  /** The events that watchers must see, excluding expirations. */
  private final List<Event> changes = new ArrayList<>();

  public KvCommandChecker(
      int group, Marks marks, SlotOwnership owners, KeyHistory history, TxnChecker transactions) {
    this.transactions = transactions;
    this.history = history;
    this.group = group;
    this.marks = marks;
    this.owners = owners;
  }

  @Override
  public void applied(CommittedEntry entry, List<byte[]> results) {
    clockMillis = Math.max(clockMillis, entry.stampMillis());
    lastIndex = entry.index();
    for (int i = 0; i < results.size(); i++) {
      byte[] bytes = entry.commands().get(i);
      Command command = parse(Command.parser(), bytes);
      QuotaCommand ofQuota = entry.fromClients() ? null : QuotaSteps.parse(bytes);
      if (ofQuota != null) {
        checkEviction(
            entry.index(), ofQuota.getEvict(), parse(QuotaResult.parser(), results.get(i)));
      } else if (!entry.fromClients() && command.getOpCase() == Command.OpCase.OP_NOT_SET) {
        owners.stepped(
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
   * Checks that a quota evicted only eligible keys, and applies the checks for a delete to each.
   */
  private void checkEviction(long index, Evict evict, QuotaResult result) {
    for (int i = 0; i < result.getDeletesCount(); i++) {
      ByteString key = evict.getVictims(i).getKey();
      marks.hit(result.getDeletes(i) == 0 ? Mark.VICTIM_SPARED : Mark.KEY_EVICTED);
      if (result.getDeletes(i) == 0) {
        continue;
      }
      if (!key.toStringUtf8().startsWith(QuotaChecks.CACHE)
          && !key.toStringUtf8().startsWith(QuotaChecks.VOLATILE)) {
        throw new Violation(
            QuotaChecks.ONLY_THE_CACHE,
            "g%d at %d: %s".formatted(group, index, key.toStringUtf8()));
      }
      owners.answered(group, index, Slots.of(key), Status.STATUS_OK);
      tookEffect(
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
          owners.assigned(group, index, command.getAssignSlots());
        }
      }
      case BATCH -> checkBatch(index, command, result);
      case PREPARE, COMMIT, RESOLVE, FORGET, ABORT, LARGE_STEP ->
          transactions.stepped(new AppliedStep(group, index, clockMillis, command, result));
      case TICK -> marks.hit(Mark.KEY_EXPIRED);
      case OP_NOT_SET -> {}
      default -> checkAppliedOnce(index, keyOf(command), command, result);
    }
  }

  private void checkBatch(long index, Command command, CommandResult result) {
    if (!isFirstEffect(index, command.getBatch().getSessionSlot(), command, result)) {
      marks.hitIf(result.getStatus() == Status.STATUS_OK, Mark.BATCH_ANSWERED_FROM_SESSION);
      return;
    }
    marks.hit(Mark.BATCH_APPLIED);
    for (int i = 0; i < command.getBatch().getCommandsCount(); i++) {
      Command write = command.getBatch().getCommands(i);
      CommandResult own = result.getResults(i);
      ByteString key = keyOf(write);
      if (own.getStatus() == Status.STATUS_SKIPPED) {
        marks.hit(Mark.WRITE_OF_BATCH_SKIPPED);
      } else {
        owners.answered(group, index, Slots.of(key.toByteArray()), own.getStatus());
        tookEffect(index, key, write, own);
      }
    }
  }

  private static ByteString keyOf(Command write) {
    CommandOperation operation = CommandOperation.of(write);
    if (!operation.isOnKey()) {
      throw new IllegalArgumentException("not a write: " + oneLine(write));
    }
    return operation.key(write);
  }

  private void checkAppliedOnce(long index, ByteString key, Command command, CommandResult result) {
    if (result.hasLocked()) {
      transactions.metLock(key, Mark.WRITE_MET_LOCK);
    } else if (isFirstEffect(index, Slots.of(key.toByteArray()), command, result)) {
      tookEffect(index, key, command, result);
    }
  }

  private void tookEffect(long index, ByteString key, Command write, CommandResult result) {
    int slot = Slots.of(key.toByteArray());
    owners.used(slot, clockMillis);
    transactions.written(group, index, key);
    if (result.getStatus() != Status.STATUS_OK) {
      return;
    }
    if (key.startsWith(KeyHistory.COUNTED_ONCE) && result.getNumber() != 1) {
      throw new Violation(
          "each write of a batch takes effect once",
          "g%d: %s is %d at %d".formatted(group, key.toStringUtf8(), result.getNumber(), index));
    }
    if (write.hasPut() || write.hasAdd()) {
      owners.written(group, slot, result.getRevision());
    }
    changed(index, key, write, result);
  }

  /**
   * Checks a command against earlier commands with the same slot, client id and sequence number.
   *
   * @return whether this is the command's first execution
   */
  private boolean isFirstEffect(long index, int slot, Command command, CommandResult result) {
    owners.answered(group, index, slot, result.getStatus());
    boolean decided =
        result.getStatus() == Status.STATUS_OK
            || result.getStatus() == Status.STATUS_CONDITION_FAILED
            || result.getStatus() == Status.STATUS_OUT_OF_BOUNDS;
    marks.hitIf(result.getStatus() == Status.STATUS_SESSION_EXPIRED, Mark.SESSION_EXPIRED);
    Caller caller =
        new Caller(slot, command.getClientIdHigh(), command.getClientIdLow(), command.getSeq());
    Command content = command.toBuilder().clearAckedBelow().build();
    Effect first = history.effects.get(caller);
    marks.hitIf(
        first != null
            && result.getStatus() == Status.STATUS_INVALID
            && !first.command().equals(content),
        Mark.REUSED_NUMBER_REFUSED);
    if (!decided || command.getSeq() == 0) {
      return false;
    }
    if (first == null) {
      history.effects.put(caller, new Effect(group, index, content, result));
      owners.used(slot, clockMillis);
      return true;
    }
    if (!first.command().equals(content)) {
      throw new Violation(
          "a number belongs to one command",
          "g%d: %s was {%s} at %d and {%s} at %d"
              .formatted(
                  group, caller, oneLine(first.command()), first.index(), oneLine(content), index));
    }
    marks.hit(Mark.ANSWERED_FROM_SESSION);
    marks.hitIf(first.group() != group, Mark.RETRY_ANSWERED_BY_NEW_OWNER);
    if (!first.result().equals(result)) {
      throw new Violation(
          "each (client, seq) takes effect once",
          "g%d: %s gave {%s} at %d and {%s} at %d"
              .formatted(
                  group, caller, oneLine(first.result()), first.index(), oneLine(result), index));
    }
    return false;
  }

  private void changed(long index, ByteString key, Command command, CommandResult result) {
    Event change = PartWrites.change(key, command, result);
    if (change != null) {
      Event event = PartWrites.at(index, change);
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
  public long lastChange() {
    return changes.isEmpty() ? 0 : changes.getLast().getKv().getModRevision();
  }

  @Override
  public void queried(int node, long index, byte[] queryBytes, byte[] result) {
    Query query = parse(Query.parser(), queryBytes);
    if (query.getSnapshot().hasOwner() && index == lastIndex) {
      transactions.readByOwner(query, parse(QueryResult.parser(), result));
    }
    if (!query.hasGet() && !query.hasList()) {
      return;
    }
    QueryResult answer = parse(QueryResult.parser(), result);
    long epoch = owners.at(group, index).epoch();
    if (answer.getEpoch() != epoch) {
      throw new Violation(
          "a group reports the epoch of its last move",
          "g%d n%d at %d: %d, not %d".formatted(group, node, index, answer.getEpoch(), epoch));
    }
    for (KeyInfo listed : answer.getKeysList()) {
      owners.answered(group, index, Slots.of(listed.getKey().toByteArray()), answer.getStatus());
    }
    if (answer.hasLocked()) {
      marks.hit(query.hasGet() ? Mark.READ_MET_LOCK : Mark.LIST_MET_LOCK);
    } else if (query.hasGet()) {
      checkGet(node, index, query.getGet().getKey(), answer);
      if (index == lastIndex) {
        transactions.read(query, answer);
      }
    }
  }

  /**
   * Checks a read of one key. An expired key must be absent even before it is physically deleted
   * (H57 in docs/internals/hazards.md).
   */
  private void checkGet(int node, long index, ByteString key, QueryResult answer) {
    int slot = Slots.of(key.toByteArray());
    owners.answered(group, index, slot, answer.getStatus());
    // Keys with this prefix also get stale reads, whose timestamps do not constrain the slot's next
    // owner.
    if (!key.startsWith(KeyHistory.CHECKED) && owners.at(group, index).slots().get(slot)) {
      owners.used(slot, answer.getClockMillis());
    }
    if (answer.getExpiresAtMillis() != 0
        && answer.getExpiresAtMillis() <= answer.getClockMillis()) {
      throw new Violation(
          "expired keys are absent",
          "g%d n%d: at %d a key was there that expired at %d"
              .formatted(group, node, answer.getClockMillis(), answer.getExpiresAtMillis()));
    }
  }
}
