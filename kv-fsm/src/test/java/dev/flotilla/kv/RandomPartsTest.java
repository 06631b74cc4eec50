package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.ALWAYS;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.touch;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.check;
import static dev.flotilla.kv.TxnSteps.commit;
import static dev.flotilla.kv.TxnSteps.drop;
import static dev.flotilla.kv.TxnSteps.part;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.kv.TypedSteps.at;
import static dev.flotilla.kv.TypedSteps.content;
import static dev.flotilla.kv.TypedSteps.create;
import static dev.flotilla.kv.TypedSteps.loose;
import static dev.flotilla.kv.TypedSteps.partsOf;
import static dev.flotilla.kv.TypedSteps.readParts;
import static dev.flotilla.kv.TypedSteps.remove;
import static dev.flotilla.kv.TypedSteps.splice;
import static dev.flotilla.kv.TypedSteps.storedParts;
import static dev.flotilla.kv.TypedSteps.sweep;
import static dev.flotilla.kv.TypedSteps.with;
import static dev.flotilla.proto.kv.v1.Keep.KEEP_OUTCOME;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.ValueType.VALUE_TYPE_STRING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.kv.engine.InMemoryEngine;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Checks random transactions on collections against a model built from maps. Meanwhile the slot is
 * moved and restored, even while locks hold pending edits or deleted parts await garbage
 * collection.
 */
final class RandomPartsTest {
  private static final List<String> KEYS = List.of("{t}a", "{t}b", "{t}c");
  private static final long[] NUMBERS = {0, 1, 2, -1};

  private record Cell(ValueType type, String root, Map<Long, String> parts, long expiresAt) {}

  private final Random random = new Random(43);
  private KvReplica owner = KvReplica.owningAll();
  private KvReplica other = MoveSteps.withoutSlots(KvSettings.DEFAULT);
  private Map<String, Cell> cells = new HashMap<>();
  private long epoch = 1;

  @Test
  void randomCollectionOperationsMatchAMapModel() {
    for (int round = 1; round <= 600; round++) {
      other.tickAfter(10);
      owner.tickAfter(10);
      cells.values().removeIf(cell -> cell.expiresAt != 0 && cell.expiresAt <= owner.nowMillis);
      transact(round);
      if (round % 25 == 0) {
        move();
      }
      for (String key : KEYS) {
        Query query = loose(readParts(key, NUMBERS));
        assertThat(text(owner.query(query).getEvaluated().getResults(0)))
            .isEqualTo(text(cells.get(key)));
      }
    }
    sweep(owner);
    long bytes = 0;
    for (Cell cell : cells.values()) {
      bytes += 4 + cell.root.length() + String.join("", cell.parts.values()).length();
    }
    assertThat(owner.machine.stats().keyBytes()).isEqualTo(bytes);
    assertThat(storedParts(other)).isZero();
  }

  private void transact(int round) {
    Map<String, Cell> after = new HashMap<>(cells);
    List<String> expected = new ArrayList<>();
    Command[] ops = new Command[1 + random.nextInt(5)];
    Arrays.setAll(ops, _ -> operation(after, expected));
    Attempt attempt = attempt(round, "t");
    boolean locks = random.nextBoolean();

    CommandResult answer =
        owner.apply(locks ? prepare(attempt, KEEP_OUTCOME, part(ops)) : txn(KEEP_OUTCOME, ops));

    assertThat(answer.getStatus()).as("%s", answer).isEqualTo(STATUS_OK);
    assertThat(IntStream.range(0, ops.length).filter(i -> ops[i].hasRead()))
        .map(i -> text(answer.getResults(i)))
        .isEqualTo(expected);
    boolean commits = !locks || random.nextInt(4) > 0;
    if (locks && commits) {
      Command.Builder commit = commit(round, attempt, answer, check("t", ALWAYS)).toBuilder();
      commit.getCommitBuilder().setKeep(KEEP_OUTCOME).clearPrepared();
      assertThat(owner.apply(commit.build()).getLocksCount()).isOne();
    }
    switch (random.nextInt(40)) {
      case 0 -> restore();
      case 1, 2 -> move();
      default -> {}
    }
    if (locks) {
      owner.applyEntry(
          commits ? resolve(attempt, answer) : drop(attempt, "t"), TxnSteps.forget(attempt));
    }
    cells = commits ? after : cells;
  }

  /** Draws an operation that succeeds, and applies it to the model. */
  private Command operation(Map<String, Cell> model, List<String> reads) {
    String key = KEYS.get(random.nextInt(KEYS.size()));
    Cell cell = model.get(key);
    long expiresAt = random.nextBoolean() ? 0 : owner.nowMillis + 1 + random.nextInt(60);
    switch (random.nextInt(12)) {
      case 0 -> {
        model.remove(key);
        return delete(key);
      }
      case 1 -> {
        model.put(key, new Cell(VALUE_TYPE_STRING, "text", Map.of(), 0));
        return put(key, "text");
      }
      case 2 -> {
        model.computeIfPresent(key, (_, old) -> new Cell(old.type, old.root, old.parts, expiresAt));
        return touch(key, Math.max(0, expiresAt - owner.nowMillis), ALWAYS, false);
      }
      case 3, 4, 5 -> {
        reads.add(text(cell));
        return readParts(key, NUMBERS);
      }
      default -> {
        boolean keeps = cell != null && cell.type != VALUE_TYPE_STRING && random.nextInt(5) > 0;
        ValueType type = keeps ? cell.type : ValueType.forNumber(1 + random.nextInt(5));
        Map<Long, String> parts = new HashMap<>(keeps ? cell.parts : Map.of());
        PartEdit[] edits = new PartEdit[random.nextInt(4)];
        Arrays.setAll(edits, _ -> edit(parts));
        String root = "r" + random.nextInt(100);
        model.put(key, new Cell(type, root, parts, expiresAt));
        return with(
            create(key, root, edits),
            put ->
                put.setType(type)
                    .setKeepParts(keeps || cell == null)
                    .setExpiresAtMillis(expiresAt));
      }
    }
  }

  private PartEdit edit(Map<Long, String> parts) {
    long number = NUMBERS[random.nextInt(NUMBERS.length)];
    String old = parts.get(number);
    String text = Integer.toString(random.nextInt(1_000));
    if (random.nextInt(6) == 0) {
      parts.remove(number);
      return remove(number);
    }
    if (old == null || random.nextInt(6) == 0) {
      parts.put(number, text);
      return content(number, text);
    }
    int[] cuts = random.ints(4, 0, old.length() + 1).sorted().toArray();
    parts.put(
        number,
        new StringBuilder(old).delete(cuts[2], cuts[3]).replace(cuts[0], cuts[1], text).toString());
    return splice(number, at(cuts[0], cuts[1] - cuts[0], text), at(cuts[2], cuts[3] - cuts[2], ""));
  }

  private void move() {
    MoveSteps move = new MoveSteps(owner, other, ++epoch);
    move.pageBytes = 100;
    move.run();
    KvReplica source = owner;
    owner = other;
    other = source;
  }

  /**
   * Restores the slot into a new group that owns no other, and resolves its locks as the old group
   * would have.
   */
  private void restore() {
    KvCopy old = new KvCopy(owner.engine);
    List<SlotRange> slots = List.of(new SlotRange(MoveSteps.SLOT, MoveSteps.SLOT + 1));
    AppliedPosition origin = new AppliedPosition(old.highestCounter() + 1, 1);
    KvRestore restore = new KvRestore(origin, ++epoch, KvSettings.DEFAULT, slots, 0, epoch);
    KvEngine engine = new InMemoryEngine(new SimulatedDisk(), "restored");
    restore.build(engine, _ -> Optional.of(old), _ -> {});
    restore.endTransactions(engine, CutDecisions.of(_ -> Optional.of(old)));
    owner = new KvReplica(engine, KvOptions.unassigned());
    owner.nowMillis = other.nowMillis;
  }

  private static String text(Cell cell) {
    return cell == null
        ? "absent"
        : List.of(
                cell.type,
                cell.root,
                cell.expiresAt,
                LongStream.of(NUMBERS).mapToObj(n -> cell.parts.getOrDefault(n, "-")).toList())
            .toString();
  }

  private static String text(CommandResult read) {
    return read.getStatus() == STATUS_NOT_FOUND
        ? "absent"
        : List.of(
                read.getType(),
                read.getValue().toStringUtf8(),
                read.getExpiresAtMillis(),
                partsOf(read))
            .toString();
  }
}
