package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.ALWAYS;
import static dev.flotilla.kv.Commands.from;
import static dev.flotilla.kv.Commands.ifRevision;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static dev.flotilla.kv.Commands.take;
import static dev.flotilla.kv.Commands.touch;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.kv.operation.KeyResult;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests TTL updates, and writes that return the value. */
class TouchTest {
  private final KvReplica replica = KvReplica.owningAll();

  @AfterEach
  void close() {
    replica.close();
  }

  @Test
  void aTouchedKeyLivesOnWithTheSameValueAndRevision() {
    long revision = replica.apply(putFor("k", "v", 1_000)).getRevision();
    replica.waitMillis(900);
    CommandResult touched = replica.apply(touch("k", 1_000, ALWAYS, false));
    assertThat(touched.getExisted()).isTrue();
    assertThat(touched.getRevision()).isEqualTo(revision);
    assertThat(touched.hasValue()).isFalse();
    replica.tickAfter(900);
    assertThat(replica.value("k")).isEqualTo("v");
    assertThat(replica.get("k").getRevision()).isEqualTo(revision);
    replica.tickAfter(100);
    assertThat(replica.get("k").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
    assertThat(replica.machine.audit().indexesMatch()).isTrue();
  }

  @Test
  void anAbsentOrExpiredKeyIsNotTouched() {
    replica.apply(putFor("k", "v", 100));
    replica.waitMillis(100);
    for (String key : List.of("k", "never")) {
      CommandResult touched = replica.apply(touch(key, 1_000, ALWAYS, true));
      assertThat(touched.getStatus()).isEqualTo(Status.STATUS_OK);
      assertThat(touched.getExisted()).isFalse();
      assertThat(touched.hasValue()).isFalse();
      assertThat(replica.get(key).getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
    }
  }

  @Test
  void aConditionalTouchRequiresTheCurrentRevision() {
    long token = replica.apply(putFor("lock", "me", 100)).getRevision();
    replica.apply(touch("lock", 500, ifRevision(token), false));
    assertThat(replica.apply(touch("lock", 500, ifRevision(token + 1), false)).getStatus())
        .isEqualTo(Status.STATUS_CONDITION_FAILED);
    replica.waitMillis(500);
    assertThat(replica.apply(put("lock", "you")).getRevision())
        .as("a later holder has a larger token")
        .isGreaterThan(token);
  }

  @Test
  void aTouchIsAChangeThatAMoveOfTheSlotCopies() {
    replica.apply(put("k", "v"));
    DataRecord before = stored("k");
    replica.apply(touch("k", 1_000, ALWAYS, false));
    assertThat(stored("k").revision()).isEqualTo(before.revision());
    assertThat(stored("k").changeRevision()).isGreaterThan(before.changeRevision());
    replica.apply(put("k", "w"));
    assertThat(stored("k").revision()).isEqualTo(stored("k").changeRevision());
  }

  private DataRecord stored(String key) {
    byte[] name =
        KeyCodec.dataKey(dev.flotilla.common.slot.Slots.of(key.getBytes()), Commands.utf8(key));
    return DataRecord.parse(replica.engine.get(name));
  }

  /** H57: a lost answer does not lose the value. */
  @Test
  void h57_aRepeatedTakeHasTheSameAnswer() {
    replica.apply(put("k", "v"));
    replica.apply(put("empty", ""));
    List<Command> commands =
        List.of(
            from(7, 1, touch("k", 60_000, ALWAYS, true)),
            from(7, 2, take("k")),
            from(7, 3, take("k")),
            from(7, 4, take("empty")));
    List<CommandResult> answers = commands.stream().map(replica::apply).toList();
    assertThat(answers.get(1).getValue().toStringUtf8()).isEqualTo("v");
    assertThat(answers.get(2).hasValue()).isFalse();
    assertThat(answers.get(3).hasValue()).isTrue();
    replica.apply(put("k", "another"));
    assertThat(commands.stream().map(replica::apply)).containsExactlyElementsOf(answers);
    assertThat(replica.value("k")).isEqualTo("another");
  }

  @Test
  void takeOrTouchOfAValueTooLargeToReturnHasNoEffect() {
    String large = "x".repeat(KeyResult.MAX_VALUE_BYTES + 1);
    replica.apply(put("k", large));
    long hash = replica.machine.stateHash();
    for (Command command : List.of(take("k"), touch("k", 1_000, ALWAYS, true))) {
      CommandResult refused = replica.apply(command);
      assertThat(refused.getStatus()).isEqualTo(Status.STATUS_VALUE_TOO_LARGE);
      assertThat(refused.getNumber()).isEqualTo(large.length());
    }
    assertThat(replica.machine.stateHash()).isEqualTo(hash);
  }
}
