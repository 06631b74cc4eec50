package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.delete;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.touch;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.attempt;
import static dev.flotilla.kv.TxnSteps.check;
import static dev.flotilla.kv.TxnSteps.events;
import static dev.flotilla.kv.TxnSteps.prepare;
import static dev.flotilla.kv.TxnSteps.read;
import static dev.flotilla.kv.TxnSteps.resolve;
import static dev.flotilla.kv.TxnSteps.slotOf;
import static dev.flotilla.kv.TxnSteps.txn;
import static dev.flotilla.proto.kv.v1.Status.STATUS_CONDITION_FAILED;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_A_NUMBER;
import static dev.flotilla.proto.kv.v1.Status.STATUS_NOT_FOUND;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OK;
import static dev.flotilla.proto.kv.v1.Status.STATUS_OUT_OF_BOUNDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares random transactions, both single-step and two-phase, with a map as the model. */
final class RandomTxnTest {
  private static final List<String> KEYS = List.of("{t}a", "{t}b", "{t}c", "x", "y");

  /**
   * The state of a key in the model. {@link #revisions} holds the revision counter of each slot.
   */
  private record Cell(String value, long revision, long change, long expiresAt) {}

  private final KvReplica replica = KvReplica.owningAll();
  private final Random random = new Random(42);
  private final Map<Integer, Long> revisions = new HashMap<>();
  private final Set<Status> seen = new HashSet<>();
  private Map<String, Cell> cells = new HashMap<>();

  @Test
  void randomTransactionsMatchAMapModel() {
    for (int round = 1; round <= 1_500; round++) {
      replica.tickAfter(random.nextInt(30));
      cells.values().removeIf(cell -> cell.expiresAt != 0 && cell.expiresAt <= replica.nowMillis);
      Command[] ops =
          Stream.generate(this::operation).limit(1 + random.nextInt(5)).toArray(Command[]::new);
      Map<String, Cell> after = new HashMap<>(cells);
      Set<Integer> written = new HashSet<>();
      CommandResult expected = evaluate(ops, after, written);
      boolean locks = random.nextBoolean();

      Attempt attempt = attempt(round, "anchor");
      CommandResult answer = replica.apply(locks ? prepare(attempt, ops) : txn(ops));
      if (locks) {
        replica.apply(resolve(attempt, answer));
      }

      assertThat(answer.toBuilder().clearLocks().build())
          .as("%s", List.of(ops))
          .isEqualTo(expected);
      seen.add(answer.getStatus());
      Map<String, Cell> before = cells;
      if (!expected.hasFailedOp()) {
        cells = after;
        answer.getLocksList().forEach(lock -> revisions.merge(lock.getSlot(), 2L, Long::sum));
        written.stream().filter(_ -> !locks).forEach(slot -> revisions.merge(slot, 1L, Long::sum));
      }
      assertThat(events(replica)).containsExactlyInAnyOrderElementsOf(changes(before));
      KEYS.forEach(key -> assertThat(stored(key)).isEqualTo(cells.get(key)));
    }
    assertThat(seen)
        .containsOnly(
            STATUS_OK, STATUS_CONDITION_FAILED, STATUS_OUT_OF_BOUNDS, STATUS_NOT_A_NUMBER);
  }

  private Cell stored(String key) {
    QueryResult got = replica.get(key);
    return got.getStatus() == STATUS_NOT_FOUND
        ? null
        : new Cell(
            got.getValue().toStringUtf8(),
            got.getRevision(),
            got.getChangeRevision(),
            got.getExpiresAtMillis());
  }

  private List<String> changes(Map<String, Cell> before) {
    List<String> changes = new ArrayList<>();
    for (String key : KEYS) {
      Cell old = before.get(key);
      Cell now = cells.get(key);
      if (now == null && old != null) {
        changes.add(key + " deleted");
      } else if (now != null && (old == null || old.revision != now.revision)) {
        changes.add(key + "=" + now.value + "@" + now.revision);
      }
    }
    return changes;
  }

  private Command operation() {
    String key = KEYS.get(random.nextInt(KEYS.size()));
    Cell cell = cells.get(key);
    Condition condition =
        switch (random.nextInt(14)) {
          case 0 -> Conditions.ABSENT;
          case 1 -> Conditions.PRESENT;
          case 2 -> Conditions.revisionIs(cell == null ? 1 : cell.revision);
          case 3, 4 -> Conditions.changeRevisionIs(cell == null ? 0 : cell.change);
          default -> Conditions.NONE;
        };
    long ttl = random.nextBoolean() ? 0 : 1 + random.nextInt(200);
    return switch (random.nextInt(6)) {
      case 0 -> {
        Command.Builder put =
            put(key, random.nextInt(5) == 0 ? "text" : "3", condition, ttl).toBuilder();
        put.getPutBuilder().setKeepTtl(random.nextBoolean());
        yield put.build();
      }
      case 1 -> delete(key, condition);
      case 2 -> touch(key, ttl, condition, false);
      case 3 ->
          add(
              key,
              Add.newBuilder()
                  .setDelta(random.nextInt(-2, 4))
                  .setMin(0)
                  .setTtlMillis(ttl)
                  .setCondition(condition));
      case 4 -> check(key, condition);
      default -> read(key);
    };
  }

  private CommandResult evaluate(Command[] ops, Map<String, Cell> map, Set<Integer> written) {
    CommandResult.Builder all = CommandResult.newBuilder().setStatus(STATUS_OK);
    for (int i = 0; i < ops.length; i++) {
      String key = CommandOperation.of(ops[i]).key(ops[i]).toStringUtf8();
      Cell before = map.get(key);
      CommandResult.Builder result = evaluate(ops[i], key, map);
      if (result.getStatus() != STATUS_OK && result.getStatus() != STATUS_NOT_FOUND) {
        return result.setFailedOp(i).build();
      }
      if (!Objects.equals(before, map.get(key))) {
        written.add(slotOf(key));
      }
      all.addResults(result);
    }
    return all.build();
  }

  private CommandResult.Builder evaluate(Command op, String key, Map<String, Cell> map) {
    Cell cell = map.get(key);
    long next = revisions.getOrDefault(slotOf(key), 0L) + 1;
    CommandResult.Builder result =
        CommandResult.newBuilder()
            .setStatus(STATUS_OK)
            .setExisted(cell != null)
            .setRevision(cell == null ? 0 : cell.revision);
    if (!meets(cell, CommandOperation.of(op).condition(op))) {
      return result.setStatus(STATUS_CONDITION_FAILED);
    }
    if (op.hasPut()) {
      Put put = op.getPut();
      long expiresAt =
          put.getKeepTtl() && cell != null ? cell.expiresAt : deadline(put.getTtlMillis());
      map.put(key, new Cell(put.getValue().toStringUtf8(), next, next, expiresAt));
      return result.setRevision(next);
    }
    if (op.hasAdd()) {
      if (cell != null && cell.value.equals("text")) {
        return result.setStatus(STATUS_NOT_A_NUMBER);
      }
      long number = cell == null ? 0 : Long.parseLong(cell.value);
      long sum = number + op.getAdd().getDelta();
      if (sum < 0) {
        return result.setStatus(STATUS_OUT_OF_BOUNDS).setNumber(number);
      }
      long expiresAt = cell == null ? deadline(op.getAdd().getTtlMillis()) : cell.expiresAt;
      map.put(key, new Cell("" + sum, next, next, expiresAt));
      return result.setRevision(next).setNumber(sum);
    }
    if (cell == null) {
      return result.setStatus(op.hasRead() ? STATUS_NOT_FOUND : STATUS_OK);
    }
    if (op.hasDelete()) {
      map.remove(key);
      result.setRevision(next);
    } else if (op.hasTouch()) {
      map.put(
          key, new Cell(cell.value, cell.revision, next, deadline(op.getTouch().getTtlMillis())));
    } else if (op.hasRead()) {
      result.setValue(utf8(cell.value)).setChangeRevision(cell.change);
      result.setExpiresInMillis(cell.expiresAt == 0 ? 0 : cell.expiresAt - replica.nowMillis);
    }
    return result;
  }

  private long deadline(long ttlMillis) {
    return ttlMillis == 0 ? 0 : replica.nowMillis + ttlMillis;
  }

  private static boolean meets(Cell cell, Condition condition) {
    return switch (condition.getTestCase()) {
      case TEST_NOT_SET -> true;
      case ABSENT -> cell == null;
      case PRESENT -> cell != null;
      case REVISION_IS -> cell != null && cell.revision == condition.getRevisionIs();
      case CHANGE_REVISION_IS ->
          (cell == null ? 0 : cell.change) == condition.getChangeRevisionIs();
    };
  }
}
