package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.part;
import static dev.flotilla.proto.kv.v1.ValueType.VALUE_TYPE_HASH;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.RecordKind;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Splice;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/** Operations on typed keys and their parts, as a balancer writes them. */
final class TypedSteps {
  private TypedSteps() {}

  /** Writes a hash that has none of the key's earlier parts. */
  static Command create(String key, String root, PartEdit... edits) {
    Put.Builder put = Put.newBuilder().setKey(utf8(key)).setValue(utf8(root));
    return Command.newBuilder()
        .setPut(put.setType(VALUE_TYPE_HASH).addAllEdits(List.of(edits)))
        .build();
  }

  /** Writes a hash that keeps its parts and its expiry. */
  static Command change(String key, String root, PartEdit... edits) {
    return with(create(key, root, edits), put -> put.setKeepParts(true).setKeepTtl(true));
  }

  static Command with(Command put, Consumer<Put.Builder> fields) {
    Command.Builder changed = put.toBuilder();
    fields.accept(changed.getPutBuilder());
    return changed.build();
  }

  static PartEdit content(long number, String text) {
    return PartEdit.newBuilder().setNumber(number).setContent(utf8(text)).build();
  }

  /** Returns edits that set parts 0 to {@code count - 1} to the text. */
  static PartEdit[] contents(int count, String text) {
    return LongStream.range(0, count).mapToObj(i -> content(i, text)).toArray(PartEdit[]::new);
  }

  static PartEdit remove(long number) {
    return PartEdit.newBuilder().setNumber(number).setDelete(true).build();
  }

  static PartEdit splice(long number, Splice... splices) {
    return PartEdit.newBuilder().setNumber(number).addAllSplices(List.of(splices)).build();
  }

  static Splice at(int offset, int remove, String insert) {
    return Splice.newBuilder().setOffset(offset).setRemove(remove).setInsert(utf8(insert)).build();
  }

  static Command readParts(String key, long... numbers) {
    Read.Builder read = Read.newBuilder().setKey(utf8(key)).setAnyType(true);
    Arrays.stream(numbers).forEach(read::addParts);
    return Command.newBuilder().setRead(read).build();
  }

  static Query loose(Command... reads) {
    return Query.newBuilder()
        .setSnapshot(Snapshot.newBuilder().setPart(part(reads)).setLoose(true))
        .build();
  }

  /** The texts of the parts in a result; "-" for one that does not exist. */
  static List<String> partsOf(CommandResult result) {
    return result.getPartsList().stream()
        .map(part -> part.hasContent() ? part.getContent().toStringUtf8() : "-")
        .toList();
  }

  static List<String> partsOf(KvReplica replica, String key, long... numbers) {
    return partsOf(replica.query(loose(readParts(key, numbers))).getEvaluated().getResults(0));
  }

  /** How many parts the engine holds, garbage included. */
  static int storedParts(KvReplica replica) {
    int[] count = {0};
    replica.engine.scan(
        KeyCodec.slotRevisionKey(0),
        KeyCodec.slotRevisionKey(Slots.COUNT),
        (key, _) -> {
          count[0] += RecordKind.of(key) == RecordKind.PART ? 1 : 0;
          return true;
        });
    return count[0];
  }

  /**
   * Applies the state machine's wake-up commands while one is due immediately. Returns their
   * number.
   */
  static int sweep(KvReplica replica) {
    int ticks = 0;
    while (replica.machine.wake().filter(wake -> wake.atMillis() == 0).isPresent()) {
      assertThat(++ticks).isLessThan(1_000);
      replica.applyBytes(replica.machine.wake().orElseThrow().command());
    }
    return ticks;
  }
}
