package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.flotilla.kv.state.ExecutedCommand;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Format1Commands;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Touch;
import dev.flotilla.slot.SlotRange;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.List;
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
  /** Keeps a slot's later revisions far from overflow. */
  private static final long MAX_RESTORED_REVISION = (1L << 53) - 1;

  private final KvState state;
  private final Runnable reclaimSpace;
  private final SessionTable sessions;
  private final KeyValues keyValues;
  private final MoveExecutor moves;

  /** False while commands of format 1 are executed. */
  private boolean fingerprints = true;

  CommandExecutor(
      KvState state,
      SessionTable sessions,
      KeyValues keyValues,
      MoveExecutor moves,
      Runnable reclaimSpace) {
    this.reclaimSpace = reclaimSpace;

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
    return switch (command.getOpCase()) {
      case PUT -> put(command, command.getPut());
      case DELETE -> delete(command, command.getDelete());
      case ADD -> add(command, command.getAdd());
      case TOUCH -> touch(command, command.getTouch());
      case ASSIGN_SLOTS ->
          fromClient ? invalid("clients may not assign slots") : assign(command.getAssignSlots());
      case TICK -> {
        // The entry's timestamp has advanced the clock.
        if (command.getTick().getReclaimSpace()) {
          reclaimSpace.run();
        }
        yield withEpoch(Status.STATUS_OK);
      }
      case OP_NOT_SET -> invalid("no operation this version knows");
    };
  }

  /** Deletes free disk space, and so do ticks, which remove expired keys, and moves to others. */
  static boolean freesSpace(byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    return command != null
        && (command.hasDelete()
            || command.hasTick()
            || (command.getOpCase() == Command.OpCase.OP_NOT_SET
                && MoveExecutor.freesSpace(bytes)));
  }

  private CommandResult put(Command command, Put put) {
    if (put.getRestoredRevision() < 0 || put.getRestoredRevision() > MAX_RESTORED_REVISION) {
      return invalid("the revision is out of range");
    }
    if (!isValidTtl(put.getTtlMillis())) {
      return invalid("the time to live is out of range");
    }
    return executeOnKey(
        command,
        put.getKey(),
        put.getCondition(),
        put.getValue().size(),
        (slot, key) -> keyValues.put(slot, key, put));
  }

  private CommandResult delete(Command command, Delete delete) {
    return executeOnKey(
        command,
        delete.getKey(),
        delete.getCondition(),
        0,
        (slot, key) -> keyValues.delete(slot, key, delete));
  }

  private CommandResult touch(Command command, Touch touch) {
    if (!isValidTtl(touch.getTtlMillis())) {
      return invalid("the time to live is out of range");
    }
    return executeOnKey(
        command,
        touch.getKey(),
        touch.getCondition(),
        0,
        (slot, key) -> keyValues.touch(slot, key, touch));
  }

  private CommandResult add(Command command, Add add) {
    if (!isValidTtl(add.getTtlMillis())) {
      return invalid("the time to live is out of range");
    }
    return executeOnKey(
        command,
        add.getKey(),
        Condition.getDefaultInstance(),
        DecimalCounter.MAX_BYTES,
        (slot, key) -> keyValues.add(slot, key, add));
  }

  private static boolean isValidTtl(long millis) {
    return millis >= 0 && millis <= RecordFormat.MAX_TTL_MILLIS;
  }

  @FunctionalInterface
  private interface Effect {
    KeyResult apply(int slot, byte[] dataKey);
  }

  private CommandResult executeOnKey(
      Command command, ByteString key, Condition condition, int valueBytes, Effect effect) {
    OwnedSlots table = state.slotTable();
    if (key.isEmpty()) {
      return invalid("the key is empty");
    }
    int slot = Slots.of(key.toByteArray());
    state.countRequest(slot);
    if (!state.serves(slot)) {
      return withEpoch(state.refusal(slot));
    }
    if (key.size() > table.settings().maxKeyBytes()) {
      return invalid("the key is too long");
    }
    if (valueBytes > table.settings().maxValueBytes()) {
      return invalid("the value is too long");
    }
    if (isSetToFalse(condition)) {
      return invalid("the condition is set to false");
    }
    byte[] dataKey = KeyCodec.data(slot, key);
    if (command.getClientIdHigh() == 0 && command.getClientIdLow() == 0) {
      return effect.apply(slot, dataKey).toProto();
    }
    return once(command, slot, dataKey, effect);
  }

  private CommandResult once(Command command, int slot, byte[] dataKey, Effect effect) {
    SessionTable.Answer answer =
        sessions.once(
            new SessionTable.NumberedCommand(
                KeyCodec.session(slot, command.getClientIdHigh(), command.getClientIdLow()),
                command.getSeq(),
                command.getAckedBelow(),
                fingerprints ? CommandFingerprint.of(command) : ExecutedCommand.NO_FINGERPRINT),
            () -> effect.apply(slot, dataKey).encode());
    return switch (answer) {
      case SessionTable.Given given -> KeyResult.decode(given.bytes()).toProto();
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
      case REVISION_IS, TEST_NOT_SET -> false;
    };
  }
}
