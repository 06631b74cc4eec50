package dev.flotilla.simulation.check;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Computes the net effect on each key of a transaction's {@code Part}, the operations that one
 * group executes.
 */
final class KeyEffects {
  private KeyEffects() {}

  /**
   * The net effect on one key.
   *
   * @param existed whether the key existed before the transaction
   * @param change the event that watchers must see, without its revision, or null if the value is
   *     unchanged
   */
  record KeyEffect(ByteString key, boolean existed, @Nullable Event change) {
    int slot() {
      return Slots.of(key.toByteArray());
    }
  }

  /**
   * Returns the effect on each key that the operations access.
   *
   * @param results the result of each operation
   */
  static List<KeyEffect> of(Part part, List<CommandResult> results) {
    Map<ByteString, KeyEffect> effects = new LinkedHashMap<>();
    for (int i = 0; i < part.getOpsCount(); i++) {
      Command op = part.getOps(i);
      CommandResult result = results.get(i);
      ByteString key = CommandOperation.of(op).key(op);
      KeyEffect before = effects.getOrDefault(key, new KeyEffect(key, result.getExisted(), null));
      Event change = change(key, op, result);
      if (change == null) {
        change = before.change;
      } else if (op.hasDelete() && !before.existed) {
        change = null;
      }
      effects.put(key, new KeyEffect(key, before.existed, change));
    }
    return List.copyOf(effects.values());
  }

  /**
   * Returns the watch event of a successful operation, without its revision, or null if there is
   * none.
   */
  static @Nullable Event change(ByteString key, Command op, CommandResult result) {
    KeyValue.Builder kv = KeyValue.newBuilder().setKey(key);
    Event.Builder event = Event.newBuilder();
    return switch (op.getOpCase()) {
      case PUT -> event.setKv(kv.setValue(op.getPut().getValue())).build();
      // ADD increments a counter, and its result has the new value.
      case ADD ->
          event.setKv(kv.setValue(ByteString.copyFromUtf8("" + result.getNumber()))).build();
      case DELETE ->
          result.getExisted() ? event.setType(Event.EventType.DELETE).setKv(kv).build() : null;
      default -> null;
    };
  }

  /** Returns the event with the given log index as its revision. */
  static Event withRevision(long index, Event change) {
    return change.toBuilder().setKv(change.getKv().toBuilder().setModRevision(index)).build();
  }
}
