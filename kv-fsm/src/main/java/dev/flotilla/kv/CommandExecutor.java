package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.intent.IntentResolution;
import dev.flotilla.kv.intent.IntentSteps;
import dev.flotilla.kv.move.MoveExecutor;
import dev.flotilla.kv.operation.BatchResult;
import dev.flotilla.kv.operation.CommandFingerprint;
import dev.flotilla.kv.operation.KeyOperation;
import dev.flotilla.kv.operation.KeyOperations;
import dev.flotilla.kv.operation.KeyResult;
import dev.flotilla.kv.operation.TxnAnswer;
import dev.flotilla.kv.quota.QuotaSteps;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.state.ExecutedCommand;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.kv.state.SweepMode;
import dev.flotilla.kv.txn.ParticipantSteps;
import dev.flotilla.kv.txn.PrimarySteps;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Format1Commands;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.QuotaCommand;
import dev.flotilla.proto.kv.v1.RaiseRevisions;
import dev.flotilla.proto.kv.v1.RaiseValueLimit;
import dev.flotilla.proto.kv.v1.RefusedWrites;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies one command from the Raft log to a group's key-value state. Invalid client input yields
 * an error result, never an exception, which would stop every replica at the same entry (H30).
 * Results report the group's epoch where a client may need it.
 *
 * <p>The checks run in this order: the command is valid; the group serves the slot when the command
 * is applied, regardless of when it was sent; the size limits hold; the command is not a duplicate;
 * the key is not locked; the write's condition holds. Only a result that reaches the last check is
 * stored in the client's session, which deduplicates retries. A command that fails an earlier check
 * has no effect, so its retry is simply checked again, by the group that then owns the slot.
 */
final class CommandExecutor {
  /** Bounds the size of the result that a session stores for a batch. */
  private static final int MAX_BATCH_WRITES = 1_024;

  private static final int MAX_RAISED_SLOTS = 1_024;

  /** A raised revision has at most these bits, like the one that a put restores. */
  private static final int REVISION_BITS = 53;

  private final KvState state;
  private final Runnable reclaimSpace;
  private final SessionTable sessions;

  private final KeyValues keyValues;

  private final ParticipantSteps participantSteps;
  private final PrimarySteps primarySteps;
  private final IntentSteps intentSteps;
  private final FlushSteps flushes;
  private final RangeSteps ranges;
  private final RecordStore records;

  private final MoveExecutor slotMoves;

  private final QuotaSteps quotas;

  /**
   * Whether sessions store each command's fingerprint, to distinguish a retry from a reused
   * sequence number. False while replaying commands from data directory format 1, which had none.
   */
  private boolean useFingerprints = true;

  CommandExecutor(
      KvState state,
      RecordStore records,
      KeyValues keyValues,
      MoveExecutor slotMoves,
      QuotaSteps quotas,
      FlushSteps flushes,
      Runnable reclaimSpace) {
    this.quotas = quotas;
    this.flushes = flushes;
    this.reclaimSpace = reclaimSpace;
    this.slotMoves = slotMoves;
    this.state = state;
    this.sessions = records.sessions();
    this.keyValues = keyValues;
    participantSteps = new ParticipantSteps(keyValues, records);
    primarySteps = new PrimarySteps(keyValues, records);
    intentSteps = new IntentSteps(keyValues, records);
    ranges = new RangeSteps(state, records);
    this.records = records;
  }

  /**
   * Executes a serialized command.
   *
   * @param fromClient whether the command came from a client rather than a node. Clients may not
   *     assign or migrate slots, because that takes keys out of service
   * @throws IllegalStateException if a node's command is unknown to this release
   */
  MessageLite execute(byte[] bytes, boolean fromClient) {
    Command command = Messages.parse(Command.parser(), bytes);
    if (!fromClient && (command == null || command.getOpCase() == Command.OpCase.OP_NOT_SET)) {
      MoveCommand step = MoveExecutor.parse(bytes);
      if (step != null) {
        return slotMoves.execute(step);
      }
      QuotaCommand quotaCommand = QuotaSteps.parse(bytes);
      return quotaCommand == null ? executeFormat1Commands(bytes) : quotas.execute(quotaCommand);
    }
    return command == null ? invalid("not a command") : execute(command, fromClient);
  }

  private CommandResult executeFormat1Commands(byte[] bytes) {
    Format1Commands migrated = Messages.parse(Format1Commands.parser(), bytes);
    if (migrated == null || migrated.getCommandsCount() == 0) {
      throw new IllegalStateException("the log holds a command of a later version; upgrade");
    }
    useFingerprints = false;
    migrated.getCommandsList().forEach(command -> execute(command, /* fromClient= */ false));
    useFingerprints = true;
    return withEpoch(Status.STATUS_OK);
  }

  private CommandResult execute(Command command, boolean fromClient) {
    KeyOperation operation = KeyOperations.of(command);
    if (operation != null) {
      return write(operation, command);
    }
    return switch (command.getOpCase()) {
      case BATCH -> batch(command, command.getBatch());
      case PREPARE -> participantSteps.prepare(command.getPrepare());
      case COMMIT ->
          primarySteps.commit(
              command.getCommit(), hasSession(command) ? new PrimarySession(command) : null);
      case LARGE_STEP -> intentSteps.execute(command.getLargeStep());
      case PREPARE_FLUSH -> flushes.prepare(command.getPrepareFlush());
      case RANGE_STEP -> ranges.execute(command.getRangeStep());
      case RESOLVE -> resolve(command.getResolve());
      case FORGET -> primarySteps.forget(command.getForget());
      case ABORT -> primarySteps.abort(command.getAbort().getAttempt());
      case PIN -> state.pins().execute(command.getPin());
      case RAISE_REVISIONS -> raiseRevisions(command.getRaiseRevisions());
      case CHECK, READ -> invalid("this operation exists only in a transaction");
      case ASSIGN_SLOTS ->
          fromClient ? invalid("clients may not assign slots") : assign(command.getAssignSlots());
      case RAISE_VALUE_LIMIT ->
          fromClient
              ? invalid("clients may not raise limits")
              : raiseValueLimit(command.getRaiseValueLimit());
      case TICK -> {
        if (command.getTick().getBackgroundExpiry() && !fromClient) {
          state.advanceSweepMode(SweepMode.BACKGROUND);
        }
        if (command.getTick().getPacedSweep() && !fromClient) {
          state.advanceSweepMode(SweepMode.PACED);
        }
        if (command.getTick().getSweepFlushed() && !fromClient) {
          var _ = flushes.sweep();
        }
        if (command.getTick().getReclaimSpace()) {
          reclaimSpace.run();
        }
        for (RefusedWrites refused : command.getTick().getRefusedList()) {
          state.quotas().countRefusals(refused.getPrefix(), refused.getCount());
        }
        yield withEpoch(Status.STATUS_OK);
      }
      default -> invalid("no operation this version knows");
    };
  }

  private CommandResult resolve(Resolve resolve) {
    CommandResult lockResult = participantSteps.resolve(resolve);
    if (lockResult.getStatus() != Status.STATUS_OK) {
      return lockResult;
    }
    flushes.resolve(resolve);
    ranges.resolve(resolve);
    int before = records.intents().count();
    int done = IntentResolution.run(keyValues, records, resolve);
    long keys = (long) before - records.intents().count();
    if (keys > 0) {
      long now = state.clockMillis();
      long messages = keys * state.watches().watchMessagesPerDelete(KeyInterval.ALL, now);
      state.watches().recordMessages(messages, state.slotTable().ownedCount(), now);
    }
    return done == resolve.getLocksCount()
        ? lockResult
        : CommandResult.newBuilder().setStatus(Status.STATUS_IN_PROGRESS).setNumber(done).build();
  }

  private CommandResult write(KeyOperation operation, Command command) {
    return switch (check(operation, command)) {
      case Refused refused -> refused.answer();
      case Locked locked -> onLockConflict(locked.lock(), command);
      case Accepted accepted ->
          hasSession(command)
              ? executeOnce(
                  command,
                  accepted.slot(),
                  () ->
                      keyValues
                          .execute(operation, command, accepted.slot(), /* isNew= */ false)
                          .encode())
              : keyValues
                  .execute(operation, command, accepted.slot(), /* isNew= */ false)
                  .toProto();
    };
  }

  /**
   * Executes a batch of writes, and skips those that fail {@link #check} or are not allowed in a
   * batch. The batch is deduplicated as a whole, so a retry does not run the skipped writes either.
   */
  private CommandResult batch(Command command, Batch batch) {
    int slot = batch.getSessionSlot();
    if (slot < 0 || slot >= Slots.COUNT || batch.getCommandsCount() > MAX_BATCH_WRITES) {
      return invalid("the batch's slot or size is out of range");
    }
    if (!state.serves(batch.getSessionSlot())) {
      return keyValues.notServedResult(slot);
    }
    return hasSession(command)
        ? executeOnce(command, slot, () -> applyAll(batch))
        : BatchResult.toProto(applyAll(batch));
  }

  private byte[] applyAll(Batch batch) {
    BatchResult results = new BatchResult(batch.getCommandsCount());
    Set<ByteString> newKeys = NewKeys.of(batch, state);
    for (Command command : batch.getCommandsList()) {
      KeyOperation operation = KeyOperations.of(command);
      results.add(
          operation != null
                  && operation.metadata().isAllowedInBatch(command)
                  && check(operation, command) instanceof Accepted(int slot, ByteString key)
              ? keyValues.execute(operation, command, slot, newKeys.remove(key))
              : null);
    }
    return results.encode();
  }

  /** The outcome of the checks on a write that precede deduplication. */
  private sealed interface CheckResult {}

  private record Accepted(int slot, ByteString key) implements CheckResult {}

  private record Locked(KeyLock lock) implements CheckResult {}

  private record Refused(CommandResult answer) implements CheckResult {
    Refused(String reason) {
      this(invalid(reason));
    }
  }

  private CheckResult check(KeyOperation operation, Command command) {
    ByteString key = operation.metadata().key(command);
    String problem = OperationChecks.validateFields(operation, command, key);
    if (problem != null) {
      return new Refused(problem);
    }
    Put put = command.getPut();
    if ((put.getKeepParts() || put.getEditsCount() > 0 || ValueLimits.writesPages(put))
        && !put.hasUpload()) {
      return new Refused("only a transaction can keep or edit parts");
    }
    int slot = Slots.of(key.toByteArray());
    state.countRequest(slot);
    if (!state.serves(slot)) {
      return new Refused(keyValues.notServedResult(slot));
    }
    CommandResult refusal =
        OperationChecks.validateLimits(operation, command, key, state.slotTable().settings());
    if (refusal != null) {
      return new Refused(refusal);
    }
    KeyLock lock = state.locks().findLock(slot, key);
    if (lock == null) {
      return new Accepted(slot, key);
    }
    records.ranges().recordRefusal(lock);
    return new Locked(lock);
  }

  /**
   * Handles a write to a locked key. A retry of a write that was applied before the lock was taken
   * gets its stored result. Any other write gets {@code SLOT_MOVING}, which also serves as the
   * status for "retry shortly".
   */
  private CommandResult onLockConflict(KeyLock lock, Command command) {
    CommandResult stored =
        hasSession(command) ? storedResult(command, lock.lock().getSlot()) : null;
    return stored != null
        ? stored
        : withEpoch(Status.STATUS_SLOT_MOVING).toBuilder().setLocked(lock.toProto()).build();
  }

  /** Deduplicates a transaction's commit through the client's session in the primary slot. */
  private final class PrimarySession implements PrimarySteps.SessionEntry {
    private final Command command;
    private final int primarySlot;

    PrimarySession(Command command) {
      this.command = command;
      primarySlot = command.getCommit().getAttempt().getAnchorSlot();
    }

    @Override
    public @Nullable CommandResult previousResponse() {
      return CommandExecutor.this.storedResult(command, primarySlot);
    }

    @Override
    public void storeResponse(CommandResult answer) {
      sessions.executeOnce(toNumberedCommand(command, primarySlot), () -> TxnAnswer.encode(answer));
    }
  }

  private static boolean hasSession(Command command) {
    return command.getClientIdHigh() != 0 || command.getClientIdLow() != 0;
  }

  private CommandResult executeOnce(Command command, int slot, Supplier<byte[]> effect) {
    return result(command, sessions.executeOnce(toNumberedCommand(command, slot), effect));
  }

  private @Nullable CommandResult storedResult(Command command, int slot) {
    SessionTable.Answer answer = sessions.findPrevious(toNumberedCommand(command, slot));
    return answer == null ? null : result(command, answer);
  }

  private SessionTable.NumberedCommand toNumberedCommand(Command command, int slot) {
    return new SessionTable.NumberedCommand(
        KeyCodec.session(slot, command.getClientIdHigh(), command.getClientIdLow()),
        command.getSeq(),
        command.getAckedBelow(),
        useFingerprints ? CommandFingerprint.of(command) : ExecutedCommand.NO_FINGERPRINT);
  }

  private static CommandResult result(Command command, SessionTable.Answer answer) {
    return switch (answer) {
      // The stored result may belong to another command, because fingerprints can collide, and
      // sessions from storage format 1 have none. Reject a result of another kind, which could not
      // be decoded below.
      case SessionTable.Completed stored
          when BatchResult.isBatchResult(stored.bytes()) != command.hasBatch()
              || TxnAnswer.isTransactionResult(stored.bytes()) != command.hasCommit() ->
          invalid("this client has sent another command with the number " + command.getSeq());
      case SessionTable.Completed stored when command.hasCommit() ->
          TxnAnswer.decode(stored.bytes());
      case SessionTable.Completed stored when command.hasBatch() ->
          BatchResult.toProto(stored.bytes());
      case SessionTable.Completed stored -> KeyResult.decode(stored.bytes()).toProto();
      case SessionTable.Expired _ ->
          CommandResult.newBuilder().setStatus(Status.STATUS_SESSION_EXPIRED).build();
      case SessionTable.Invalid invalid -> invalid(invalid.reason());
    };
  }

  private CommandResult assign(AssignSlots assign) {
    OwnedSlots table = state.slotTable();
    if (assign.getEpoch() <= 0) {
      return invalid("the epoch is out of range");
    }
    if (table.epoch() != 0 && assign.getEpoch() - table.epoch() > 1) {
      return invalid("the epoch must follow " + table.epoch());
    }
    if (assign.getEpoch() > table.epoch()) {
      OwnedSlots assigned = parseAssignment(assign, table.settings());
      if (assigned == null) {
        return invalid("the slot ranges or settings are out of range");
      }
      state.assign(assigned);
    }
    return withEpoch(Status.STATUS_OK);
  }

  private CommandResult raiseRevisions(RaiseRevisions raise) {
    int from = raise.getFrom();
    if (raise.getRevision() >>> REVISION_BITS != 0
        || from < 0
        || raise.getTo() <= from
        || raise.getTo() > Math.min(Slots.COUNT, from + MAX_RAISED_SLOTS)) {
      return invalid("the revision or the slots are out of range");
    }
    if (!state.serves(from)) {
      return keyValues.notServedResult(from);
    }
    BitSet served = new BitSet();
    IntStream.range(from, raise.getTo()).filter(state::serves).forEach(served::set);
    served.stream()
        .filter(slot -> state.revision(slot) < raise.getRevision())
        .forEach(slot -> state.raiseRevision(slot, raise.getRevision()));
    return CommandResult.newBuilder()
        .setStatus(Status.STATUS_OK)
        .setValue(ByteString.copyFrom(served.toByteArray()))
        .build();
  }

  private CommandResult raiseValueLimit(RaiseValueLimit raise) {
    OwnedSlots table = state.slotTable();
    if (table.epoch() == 0) {
      // The first slot assignment would overwrite the raised limit.
      return invalid("it has no settings yet");
    }
    if (Integer.compareUnsigned(raise.getMaxValueBytes(), ValueLimits.MAX_BYTES) > 0) {
      return invalid("the limit is out of range");
    }
    state.assign(table.with(table.settings().withValueLimitAtLeast(raise.getMaxValueBytes())));
    return withEpoch(Status.STATUS_OK);
  }

  private CommandResult withEpoch(Status status) {
    return CommandResult.newBuilder().setStatus(status).setEpoch(state.slotTable().epoch()).build();
  }

  private static CommandResult invalid(String message) {
    return CommandResult.newBuilder().setStatus(Status.STATUS_INVALID).setMessage(message).build();
  }

  private static @Nullable OwnedSlots parseAssignment(AssignSlots assign, KvSettings current) {
    try {
      List<SlotRange> ranges = new ArrayList<>(assign.getRangesCount());
      for (dev.flotilla.proto.kv.v1.SlotRange range : assign.getRangesList()) {
        ranges.add(new SlotRange(range.getFrom(), range.getTo()));
      }
      return OwnedSlots.of(
          assign.getEpoch(),
          assign.hasSettings() ? KvSettings.of(assign.getSettings()) : current,
          ranges);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
