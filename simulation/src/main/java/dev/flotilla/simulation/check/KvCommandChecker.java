package dev.flotilla.simulation.check;

import static dev.flotilla.simulation.world.Protobufs.oneLine;
import static dev.flotilla.simulation.world.Protobufs.parse;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.AssignSlots;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.SlotRange;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.KeyValue;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.Marks;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks commands of the sharded store. In a slot, each (client, seq) belongs to one command, which
 * takes effect at most once and always gets the same answer.
 */
public final class KvCommandChecker implements CommandChecker {
  private record Caller(int slot, long high, long low, long seq) {}

  private record Effect(long index, Command command, CommandResult result) {}

  private final int group;
  private final Marks marks;
  private final SlotOwners owners;
  private final Map<Caller, Effect> effects = new HashMap<>();

  /** The events that watchers must see, excluding expirations. */
  private final List<Event> changes = new ArrayList<>();

  /** The owner of each slot, by epoch; shared by all groups of a run. */
  public static final class SlotOwners {
    private final TreeMap<Long, Map<Integer, BitSet>> byEpoch = new TreeMap<>();

    void assigned(int group, AssignSlots assign) {
      Map<Integer, BitSet> epoch =
          byEpoch.computeIfAbsent(assign.getEpoch(), key -> new TreeMap<>());
      BitSet slots = new BitSet();
      for (SlotRange range : assign.getRangesList()) {
        slots.set(range.getFrom(), range.getTo());
      }
      epoch.put(group, slots);
      epoch.forEach((other, others) -> {
        if (other != group && slots.intersects(others)) {
          throw new Violation(
              "one owner per slot and epoch",
              "g%d and g%d share slots in epoch %d".formatted(group, other, assign.getEpoch()));
        }
      });
    }
  }

  public KvCommandChecker(int group, Marks marks, SlotOwners owners) {
    this.group = group;
    this.marks = marks;
    this.owners = owners;
  }

  @Override
  public void applied(CommittedEntry entry, List<byte[]> results) {
    for (int i = 0; i < results.size(); i++) {
      checkCommand(
          entry.index(),
          parse(Command.parser(), entry.commands().get(i)),
          parse(CommandResult.parser(), results.get(i)));
    }
  }

  private void checkCommand(long index, Command command, CommandResult result) {
    switch (command.getOpCase()) {
      case ASSIGN_SLOTS -> {
        if (result.getStatus() == Status.STATUS_OK) {
          owners.assigned(group, command.getAssignSlots());
        }
      }
      case PUT -> checkAppliedOnce(index, command.getPut().getKey(), command, result);
      case DELETE -> checkAppliedOnce(index, command.getDelete().getKey(), command, result);
      case ADD -> checkAppliedOnce(index, command.getAdd().getKey(), command, result);
      case TOUCH -> checkAppliedOnce(index, command.getTouch().getKey(), command, result);
      case TICK -> marks.hit(Mark.KEY_EXPIRED);
      case OP_NOT_SET -> {}
    }
  }

  private void checkAppliedOnce(long index, ByteString key, Command command, CommandResult result) {
    boolean decided =
        result.getStatus() == Status.STATUS_OK
            || result.getStatus() == Status.STATUS_CONDITION_FAILED
            || result.getStatus() == Status.STATUS_OUT_OF_BOUNDS;
    marks.hitIf(result.getStatus() == Status.STATUS_SESSION_EXPIRED, Mark.SESSION_EXPIRED);
    Caller caller =
        new Caller(
            Slots.of(key.toByteArray()),
            command.getClientIdHigh(),
            command.getClientIdLow(),
            command.getSeq());
    Command content = command.toBuilder().clearAckedBelow().build();
    Effect first = effects.get(caller);
    marks.hitIf(
        first != null
            && result.getStatus() == Status.STATUS_INVALID
            && !first.command().equals(content),
        Mark.REUSED_NUMBER_REFUSED);
    if (!decided || command.getSeq() == 0) {
      return;
    }
    if (first == null) {
      effects.put(caller, new Effect(index, content, result));
      if (result.getStatus() == Status.STATUS_OK) {
        changed(index, key, command, result);
      }
      return;
    }
    if (!first.command().equals(content)) {
      throw new Violation(
          "a number belongs to one command",
          "g%d: %s was {%s} at %d and {%s} at %d"
              .formatted(
                  group, caller, oneLine(first.command()), first.index(), oneLine(content), index));
    }
    marks.hit(Mark.ANSWERED_FROM_SESSION);
    if (!first.result().equals(result)) {
      throw new Violation(
          "each (client, seq) takes effect once",
          "g%d: %s gave {%s} at %d and {%s} at %d"
              .formatted(
                  group, caller, oneLine(first.result()), first.index(), oneLine(result), index));
    }
  }

  private void changed(long index, ByteString key, Command command, CommandResult result) {
    KeyValue.Builder kv = KeyValue.newBuilder().setKey(key).setModRevision(index);
    switch (command.getOpCase()) {
      case PUT -> changes.add(put(kv.setValue(command.getPut().getValue())));
      case ADD -> changes.add(put(kv.setValue(ByteString.copyFromUtf8("" + result.getNumber()))));
      case DELETE -> {
        if (result.getExisted()) {
          changes.add(Event.newBuilder().setType(Event.EventType.DELETE).setKv(kv).build());
        }
      }
      default -> {}
    }
  }

  private static Event put(KeyValue.Builder kv) {
    return Event.newBuilder().setKv(kv).build();
  }

  /** Changes at log indexes [from, next) to keys with the prefix. The keys must have no TTL. */
  public List<Event> changes(ByteString prefix, long from, long next) {
    return changes.stream()
        .filter(change -> change.getKv().getModRevision() >= from)
        .filter(change -> change.getKv().getModRevision() < next)
        .filter(change -> change.getKv().getKey().startsWith(prefix))
        .toList();
  }

  /** The log index of the newest change; 0 = none. */
  public long lastChange() {
    return changes.isEmpty() ? 0 : changes.getLast().getKv().getModRevision();
  }

  /** Checks the answer to a query: an expired key is absent, even before it is swept (H57). */
  @Override
  public void queried(int node, byte[] result) {
    QueryResult answer = parse(QueryResult.parser(), result);
    if (answer.getExpiresAtMillis() != 0
        && answer.getExpiresAtMillis() <= answer.getClockMillis()) {
      throw new Violation(
          "expired keys are absent",
          "g%d n%d: at %d a key was there that expired at %d"
              .formatted(group, node, answer.getClockMillis(), answer.getExpiresAtMillis()));
    }
  }
}
