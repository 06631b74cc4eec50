package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.kv.state.SessionTable;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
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
 * <p>Checks run in this order: valid command; slot owned now, when the command is applied, not when
 * it was sent; size limits; duplicate; condition. Answers of the checks before the duplicate check
 * are not stored in the session.
 */
final class CommandExecutor {
  /** Leaves a slot room to count on. */
  private static final long MAX_RESTORED_REVISION = (1L << 53) - 1;

  private final KvState state;
  private final SessionTable sessions;
  private final KeyValues keySpace;

  CommandExecutor(KvState state, SessionTable sessions, KeyValues keySpace) {
    this.state = state;
    this.sessions = sessions;
    this.keySpace = keySpace;
  }

  /**
   * @param fromClient whether a client sent it. Clients may not assign slots: an assignment takes
   *     the keys of all other slots out of service
   */
  Reply execute(byte[] bytes, boolean fromClient) {
    Command command = Messages.parse(Command.parser(), bytes);
    if (command == null) {
      return new Reply.Invalid("not a command");
    }
    return switch (command.getOpCase()) {
      case PUT -> put(command, command.getPut());
      case DELETE -> delete(command, command.getDelete());
      case ADD -> add(command, command.getAdd());
      case TOUCH -> touch(command, command.getTouch());
      case ASSIGN_SLOTS ->
          fromClient
              ? new Reply.Invalid("clients may not assign slots")
              : assign(command.getAssignSlots());
      case TICK ->
          new Reply.Administered(
              state
                  .slotTable()
                  .epoch()); // advanceClock() has already applied the entry's timestamp
      case OP_NOT_SET -> new Reply.Invalid("no operation this version knows");
    };
  }

  /** Deletes free room, and so does time, which ends what has expired. */
  static boolean freesRoom(byte[] bytes) {
    Command command = Messages.parse(Command.parser(), bytes);
    return command != null && (command.hasDelete() || command.hasTick());
  }

  private Reply put(Command command, Put put) {
    if (put.getRestoredRevision() < 0 || put.getRestoredRevision() > MAX_RESTORED_REVISION) {
      return new Reply.Invalid("the revision is out of range");
    }
    if (!isTimeToLive(put.getTtlMillis())) {
      return new Reply.Invalid("the time to live is out of range");
    }
    return onKey(
        command,
        put.getKey(),
        put.getCondition(),
        put.getValue().size(),
        (slot, key) -> keySpace.put(slot, key, put));
  }

  private Reply delete(Command command, Delete delete) {
    return onKey(
        command,
        delete.getKey(),
        delete.getCondition(),
        0,
        (slot, key) -> keySpace.delete(slot, key, delete));
  }

  private Reply touch(Command command, Touch touch) {
    if (!isTimeToLive(touch.getTtlMillis())) {
      return new Reply.Invalid("the time to live is out of range");
    }
    return onKey(
        command,
        touch.getKey(),
        touch.getCondition(),
        0,
        (slot, key) -> keySpace.touch(slot, key, touch));
  }

  private Reply add(Command command, Add add) {
    if (!isTimeToLive(add.getTtlMillis())) {
      return new Reply.Invalid("the time to live is out of range");
    }
    return onKey(
        command,
        add.getKey(),
        Condition.getDefaultInstance(),
        DecimalCounter.MAX_BYTES,
        (slot, key) -> keySpace.add(slot, key, add));
  }

  private static boolean isTimeToLive(long millis) {
    return millis >= 0 && millis <= RecordFormat.MAX_TTL_MILLIS;
  }

  @FunctionalInterface
  private interface Effect {
    Reply.Done apply(int slot, byte[] dataKey);
  }

  private Reply onKey(
      Command command, ByteString key, Condition condition, int valueBytes, Effect effect) {
    OwnedSlots table = state.slotTable();
    if (key.isEmpty()) {
      return new Reply.Invalid("the key is empty");
    }
    int slot = Slots.of(key.toByteArray());
    if (!table.owns(slot)) {
      return new Reply.WrongShard(table.epoch());
    }
    if (key.size() > table.settings().maxKeyBytes()) {
      return new Reply.Invalid("the key is too long");
    }
    if (valueBytes > table.settings().maxValueBytes()) {
      return new Reply.Invalid("the value is too long");
    }
    if (isSwitchedOff(condition)) {
      return new Reply.Invalid("the condition is set to false");
    }
    byte[] dataKey = KeyCodec.data(slot, key);
    if (command.getClientIdHigh() == 0 && command.getClientIdLow() == 0) {
      return effect.apply(slot, dataKey);
    }
    return once(command, slot, dataKey, effect);
  }

  private Reply once(Command command, int slot, byte[] dataKey, Effect effect) {
    SessionTable.Answer answer =
        sessions.once(
            new SessionTable.NumberedCommand(
                KeyCodec.session(slot, command.getClientIdHigh(), command.getClientIdLow()),
                command.getSeq(),
                command.getAckedBelow(),
                CommandFingerprint.of(command)),
            () -> effect.apply(slot, dataKey).encode());
    return switch (answer) {
      case SessionTable.Given given -> Reply.Done.decode(given.bytes());
      case SessionTable.Expired _ -> new Reply.SessionExpired();
      case SessionTable.Invalid invalid -> new Reply.Invalid(invalid.reason());
    };
  }

  private Reply assign(AssignSlots assign) {
    OwnedSlots table = state.slotTable();
    if (assign.getEpoch() <= 0) {
      return new Reply.Invalid("the epoch is out of range");
    }
    if (table.epoch() != 0 && assign.getEpoch() - table.epoch() > 1) {
      return new Reply.Invalid("the epoch must follow " + table.epoch());
    }
    if (assign.getEpoch() > table.epoch()) {
      OwnedSlots assigned = assigned(assign, table.settings());
      if (assigned == null) {
        return new Reply.Invalid("the slot ranges or settings are out of range");
      }
      state.assign(assigned);
    }
    return new Reply.Administered(state.slotTable().epoch());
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

  private static boolean isSwitchedOff(Condition condition) {
    return switch (condition.getTestCase()) {
      case ABSENT -> !condition.getAbsent();
      case PRESENT -> !condition.getPresent();
      case REVISION_IS, TEST_NOT_SET -> false;
    };
  }
}
