package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.List;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Settings;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.proto.kv.v1.Touch;

/** Factory methods for client commands and queries. */
final class Commands {
  static final Condition ALWAYS = Condition.getDefaultInstance();
  static final Condition IF_ABSENT = Condition.newBuilder().setAbsent(true).build();
  static final Condition IF_PRESENT = Condition.newBuilder().setPresent(true).build();

  private Commands() {}

  static Condition ifRevision(long revision) {
    return Condition.newBuilder().setRevisionIs(revision).build();
  }

  static Command put(String key, String value) {
    return put(key, value, ALWAYS, 0);
  }

  static Command put(String key, String value, Condition condition) {
    return put(key, value, condition, 0);
  }

  static Command putFor(String key, String value, long ttlMillis) {
    return put(key, value, ALWAYS, ttlMillis);
  }

  static Command put(String key, String value, Condition condition, long ttlMillis) {
    return Command.newBuilder()
        .setPut(
            Put.newBuilder()
                .setKey(utf8(key))
                .setValue(utf8(value))
                .setCondition(condition)
                .setTtlMillis(ttlMillis))
        .build();
  }

  static Command add(String key, long delta) {
    return add(key, Add.newBuilder().setDelta(delta));
  }

  static Command add(String key, Add.Builder add) {
    return Command.newBuilder().setAdd(add.setKey(utf8(key))).build();
  }

  static Command delete(String key) {
    return delete(key, ALWAYS);
  }

  static Command delete(String key, Condition condition) {
    return Command.newBuilder()
        .setDelete(Delete.newBuilder().setKey(utf8(key)).setCondition(condition))
        .build();
  }

  /** A delete that returns the value. */
  static Command take(String key) {
    return Command.newBuilder()
        .setDelete(Delete.newBuilder().setKey(utf8(key)).setReturnValue(true))
        .build();
  }

  static Command touch(String key, long ttlMillis, Condition condition, boolean returnValue) {
    return Command.newBuilder()
        .setTouch(
            Touch.newBuilder()
                .setKey(utf8(key))
                .setCondition(condition)
                .setTtlMillis(ttlMillis)
                .setReturnValue(returnValue))
        .build();
  }

  static Command batch(int sessionSlot, Command... writes) {
    return Command.newBuilder()
        .setBatch(
            Batch.newBuilder()
                .setSessionSlot(sessionSlot)
                .addAllCommands(java.util.List.of(writes)))
        .build();
  }

  /** Adds a client ID and sequence number to the command, acknowledging no earlier responses. */
  static Command from(long client, long seq, Command command) {
    return from(client, seq, 0, command);
  }

  static Command from(long client, long seq, long ackedBelow, Command command) {
    return command.toBuilder().setClientIdLow(client).setSeq(seq).setAckedBelow(ackedBelow).build();
  }

  static Command tick() {
    return Command.newBuilder().setTick(Tick.getDefaultInstance()).build();
  }

  static Command assign(long epoch, SlotRange... ranges) {
    return assign(epoch, null, ranges);
  }

  static Command assign(long epoch, Settings settings, SlotRange... ranges) {
    AssignSlots.Builder assign = AssignSlots.newBuilder().setEpoch(epoch);
    if (settings != null) {
      assign.setSettings(settings);
    }
    for (SlotRange range : ranges) {
      assign.addRanges(
          dev.flotilla.proto.kv.v1.SlotRange.newBuilder().setFrom(range.from()).setTo(range.to()));
    }
    return Command.newBuilder().setAssignSlots(assign).build();
  }

  /** Returns whether any of the commands assigns slots, which only a node may propose. */
  static boolean assignsSlots(java.util.List<byte[]> commands) {
    return commands.stream()
        .map(bytes -> Messages.parse(Command.parser(), bytes))
        .anyMatch(command -> command != null && command.hasAssignSlots());
  }

  static Query get(String key) {
    return get(key, Integer.MAX_VALUE);
  }

  static Query head(String key) {
    return get(key, 0);
  }

  static Query get(String key, int maxValueBytes) {
    return Query.newBuilder()
        .setGet(Get.newBuilder().setKey(utf8(key)).setMaxValueBytes(maxValueBytes))
        .build();
  }

  static Query list(String prefix, int limit) {
    return list(KeyInterval.ofPrefix(utf8(prefix)), limit, 1 << 20, 0);
  }

  static Query list(KeyInterval range, int limit, int maxBytes, int maxValueBytes) {
    return Query.newBuilder()
        .setList(
            List.newBuilder()
                .setFrom(range.start())
                .setTo(range.end() == null ? ByteString.EMPTY : range.end())
                .setLimit(limit)
                .setMaxBytes(maxBytes)
                .setMaxValueBytes(maxValueBytes))
        .build();
  }

  static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
