package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.move.MoveExecutor;
import dev.flotilla.kv.operation.BatchResult;
import dev.flotilla.kv.operation.CommandFingerprint;
import dev.flotilla.kv.operation.KeyOperation;
import dev.flotilla.kv.operation.KeyOperations;
import dev.flotilla.kv.operation.KeyResult;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordFormat;
import dev.flotilla.kv.state.ExecutedCommand;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Format1Commands;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.slot.SlotRange;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes one command. Never throws for any client input: every replica must give the same answer
 * (H30).
 *
 * <p>Checks run in this order: valid command; slot served now, when the command is applied, not
 * when it was sent; size limits; duplicate; condition. Answers of the checks before the duplicate
 * check are not stored in the session: a retry fails again, or goes to the slot's owner.
 */
final class CommandExecutor {
  /** Limits the answer that a session stores for a batch. */
  private static final int MAX_BATCH_WRITES = 1_024;

  private final KvEngine engine;
  private final KvState state;
  private final Runnable reclaimSpace;
  private final SessionTable sessions;
  private final KeyValues keyValues;
  private final MoveExecutor moves;

  /** False while commands of format 1 are executed. */
  private boolean fingerprints = true;

  CommandExecutor(
      KvEngine engine,
      KvState state,
      SessionTable sessions,
      KeyValues keyValues,
      MoveExecutor moves,
      Runnable reclaimSpace) {
    this.reclaimSpace = reclaimSpace;
    this.engine = engine;
    this.moves = moves;
    this.state = state;
    this.sessions = sessions;
    this.keyValues = keyValues;
  }

  /**
   * @param fromClient whether a client sent it. Clients may not assign or move slots, which takes
   *     keys out of service
   * @throws IllegalStateException for an own command that this version does not know
   */
  MessageLite execute(byte[] bytes, boolean fromClient) {
    Command command = Messages.parse(Command.parser(), bytes);
    if (!fromClient && (command == null || command.getOpCase() == Command.OpCase.OP_NOT_SET)) {
      MoveCommand step = MoveExecutor.parse(bytes);
      return step == null ? executeMigrated(bytes) : moves.execute(step);
    }
    return command == null ? invalid("not a command") : execute(command, fromClient);
  }

  private CommandResult executeMigrated(byte[] bytes) {
    Format1Commands migrated = Messages.parse(Format1Commands.parser(), bytes);
    if (migrated == null || migrated.getCommandsCount() == 0) {
      throw new IllegalStateException("the log holds a command of a later version; upgrade");
    }
    fingerprints = false;
    migrated.getCommandsList().forEach(command -> execute(command, false));
    fingerprints = true;
    return withEpoch(Status.STATUS_OK);
  }

  private CommandResult execute(Command command, boolean fromClient) {
    KeyOperation operation = KeyOperations.of(command);
    if (operation != null) {
      return write(operation, command);
    }
    return switch (command.getOpCase()) {
      case BATCH -> batch(command, command.getBatch());
      case ASSIGN_SLOTS ->
          fromClient ? invalid("clients may not assign slots") : assign(command.getAssignSlots());
      case TICK -> {
        // The entry's timestamp has advanced the clock.
        if (command.getTick().getReclaimSpace()) {
          reclaimSpace.run();
        }
        yield withEpoch(Status.STATUS_OK);
      }
      default -> invalid("no operation this version knows");
    };
  }

  /** Deletes free disk space, and so do ticks, which remove expired keys, and moves to others. */
  static boolean freesSpace(byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    if (command == null) {
      return false;
    }
    KeyOperation operation = KeyOperations.of(command);
    return operation != null
        ? operation.freesSpace()
        : command.hasTick()
            || (command.getOpCase() == Command.OpCase.OP_NOT_SET && MoveExecutor.freesSpace(bytes));
  }

  private CommandResult write(KeyOperation operation, Command command) {
    return switch (check(operation, command)) {
      case Refused refused -> refused.answer();
      case Accepted accepted ->
          hasSession(command)
              ? once(
                  command,
                  accepted.slot(),
                  () -> keyValues.execute(operation, command, accepted.slot(), false).encode())
              : keyValues.execute(operation, command, accepted.slot(), false).toProto();
    };
  }

  /** A batch takes effect once as a whole, so what it has skipped stays skipped. */
  private CommandResult batch(Command command, Batch batch) {
    int slot = batch.getSessionSlot();
    if (slot < 0 || slot >= Slots.COUNT || batch.getCommandsCount() > MAX_BATCH_WRITES) {
      return invalid("the batch's slot or size is out of range");
    }
    if (!state.serves(batch.getSessionSlot())) {
      return withEpoch(state.refusal(slot));
    }
    return hasSession(command)
        ? once(command, slot, () -> applyAll(batch))
        : BatchResult.toProto(applyAll(batch));
  }

  private byte[] applyAll(Batch batch) {
    BatchResult results = new BatchResult(batch.getCommandsCount());
    Set<ByteString> newKeys = NewKeys.of(batch, state);
    engine.willRead(() -> LikelyReads.of(batch, newKeys));
    for (Command command : batch.getCommandsList()) {
      KeyOperation operation = KeyOperations.of(command);
      results.add(
          operation != null
                  && operation.description().fitsBatch(command)
                  && check(operation, command) instanceof Accepted(int slot, ByteString key)
              ? keyValues.execute(operation, command, slot, newKeys.remove(key))
              : null);
    }
    return results.encode();
  }

  /** A write after the checks that precede the one for duplicates. */
  private sealed interface Write {}

  private record Accepted(int slot, ByteString key) implements Write {}

  private record Refused(CommandResult answer) implements Write {
    Refused(String reason) {
      this(invalid(reason));
    }
  }

  private Write check(KeyOperation operation, Command command) {
    String problem = operation.problem(command);
    if (problem != null) {
      return new Refused(problem);
    }
    long ttlMillis = operation.ttlMillis(command);
    if (ttlMillis < 0 || ttlMillis > RecordFormat.MAX_TTL_MILLIS) {
      return new Refused("the time to live is out of range");
    }
    ByteString key = operation.description().key(command);
    if (key.isEmpty()) {
      return new Refused("the key is empty");
    }
    int slot = Slots.of(key.toByteArray());
    state.countRequest(slot);
    if (!state.serves(slot)) {
      return new Refused(withEpoch(state.refusal(slot)));
    }
    KvSettings settings = state.slotTable().settings();
    if (key.size() > settings.maxKeyBytes()) {
      return new Refused("the key is too long");
    }
    if (operation.maxValueBytes(command) > settings.maxValueBytes()) {
      return new Refused("the value is too long");
    }
    if (isSetToFalse(operation.description().condition(command))) {
      return new Refused("the condition is set to false");
    }
    return new Accepted(slot, key);
  }

  private static boolean hasSession(Command command) {
    return command.getClientIdHigh() != 0 || command.getClientIdLow() != 0;
  }

  private CommandResult once(Command command, int slot, Supplier<byte[]> effect) {
    SessionTable.Answer answer =
        sessions.once(
            new SessionTable.NumberedCommand(
                KeyCodec.session(slot, command.getClientIdHigh(), command.getClientIdLow()),
                command.getSeq(),
                command.getAckedBelow(),
                fingerprints ? CommandFingerprint.of(command) : ExecutedCommand.NO_FINGERPRINT),
            effect);
    return switch (answer) {
      // Fingerprints can collide, and those of format 1 match every command.
      case SessionTable.Given given
          when BatchResult.isOfBatch(given.bytes()) != command.hasBatch() ->
          invalid("this client has sent another command with the number " + command.getSeq());
      case SessionTable.Given given ->
          command.hasBatch()
              ? BatchResult.toProto(given.bytes())
              : KeyResult.decode(given.bytes()).toProto();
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
      OwnedSlots assigned = assigned(assign, table.settings());
      if (assigned == null) {
        return invalid("the slot ranges or settings are out of range");
      }
      state.assign(assigned);
    }
    return withEpoch(Status.STATUS_OK);
  }

  private CommandResult withEpoch(Status status) {
    return CommandResult.newBuilder().setStatus(status).setEpoch(state.slotTable().epoch()).build();
  }

  private static CommandResult invalid(String message) {
    return CommandResult.newBuilder().setStatus(Status.STATUS_INVALID).setMessage(message).build();
  }

  private static @Nullable OwnedSlots assigned(AssignSlots assign, KvSettings current) {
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

  private static boolean isSetToFalse(Condition condition) {
    return switch (condition.getTestCase()) {
      case ABSENT -> !condition.getAbsent();
      case PRESENT -> !condition.getPresent();
      case REVISION_IS, CHANGE_REVISION_IS, TEST_NOT_SET -> false;
    };
  }
}
