package dev.flotilla.kv;

import static dev.flotilla.kv.Commands.add;
import static dev.flotilla.kv.Commands.from;
import static dev.flotilla.kv.Commands.put;
import static dev.flotilla.kv.Commands.putFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.kv.v1.Add;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the add operation on counters. */
class AddTest {
  private final KvReplica replica = KvReplica.owningAll();

  @AfterEach
  void close() {
    replica.close();
  }

  private static Command addWithin(String key, long delta, long min, long max) {
    return add(key, Add.newBuilder().setDelta(delta).setMin(min).setMax(max));
  }

  private void assertRefused(Command command, Status status, long number) {
    long hash = replica.machine.stateHash();
    CommandResult result = replica.apply(command);
    assertThat(result.getStatus()).isEqualTo(status);
    assertThat(result.getNumber()).isEqualTo(number);
    assertThat(replica.machine.stateHash()).as("nothing happened").isEqualTo(hash);
  }

  @Test
  void anAbsentKeyCountsFromZeroAndIsReadAsText() {
    CommandResult first = replica.apply(add("n", 5));
    assertThat(first.getStatus()).isEqualTo(Status.STATUS_OK);
    assertThat(first.getExisted()).isFalse();
    assertThat(first.getNumber()).isEqualTo(5);
    CommandResult second = replica.apply(add("n", -47));
    assertThat(second.getExisted()).isTrue();
    assertThat(second.getNumber()).isEqualTo(-42);
    assertThat(second.getRevision()).isGreaterThan(first.getRevision());
    assertThat(replica.value("n")).isEqualTo("-42");
    assertThat(replica.get("n").getRevision()).isEqualTo(second.getRevision());
  }

  @Test
  void addIncrementsANumberWrittenByPut() {
    replica.apply(put("n", "41"));
    assertThat(replica.apply(add("n", 1)).getNumber()).isEqualTo(42);
  }

  @Test
  void aValueThatIsNoNumberIsLeftAlone() {
    replica.apply(put("n", "forty"));
    assertRefused(add("n", 1), Status.STATUS_NOT_A_NUMBER, 0);
    assertThat(replica.value("n")).isEqualTo("forty");
  }

  @Test
  void aSumOutsideItsBoundsHasNoEffect() {
    replica.apply(put("n", "2"));
    assertRefused(addWithin("n", -3, 0, 10), Status.STATUS_OUT_OF_BOUNDS, 2);
    assertRefused(addWithin("n", 9, 0, 10), Status.STATUS_OUT_OF_BOUNDS, 2);
    assertThat(replica.apply(addWithin("n", -2, 0, 10)).getNumber()).isZero();
    assertThat(replica.apply(addWithin("n", 10, 0, 10)).getNumber()).isEqualTo(10);
    assertRefused(addWithin("absent", -1, 0, 10), Status.STATUS_OUT_OF_BOUNDS, 0);
    assertThat(replica.get("absent").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
  }

  @Test
  void anAddThatOverflowsIsRefused() {
    replica.apply(put("n", Long.toString(Long.MAX_VALUE)));
    assertRefused(add("n", 1), Status.STATUS_OUT_OF_BOUNDS, Long.MAX_VALUE);
    assertThat(replica.apply(add("n", Long.MIN_VALUE)).getNumber()).isEqualTo(-1);
    assertThat(replica.apply(add("n", Long.MIN_VALUE + 1)).getNumber()).isEqualTo(Long.MIN_VALUE);
    assertRefused(add("n", -1), Status.STATUS_OUT_OF_BOUNDS, Long.MIN_VALUE);
  }

  @Test
  void theTtlAppliesOnlyWhenAddCreatesTheCounter() {
    replica.apply(add("n", Add.newBuilder().setDelta(1).setTtlMillis(1_000)));
    replica.waitMillis(600);
    replica.apply(add("n", Add.newBuilder().setDelta(1).setTtlMillis(1_000)));
    replica.tickAfter(300);
    assertThat(replica.value("n")).isEqualTo("2");
    replica.tickAfter(100);
    assertThat(replica.get("n").getStatus()).isEqualTo(Status.STATUS_NOT_FOUND);
    assertThat(replica.apply(add("n", 7)).getNumber()).as("it counts from 0 again").isEqualTo(7);
    replica.apply(putFor("n", "8", 1_000));
    assertThat(replica.apply(add("n", 1)).getNumber()).isEqualTo(9);
    assertThat(replica.get("n").getExpiresAtMillis()).isEqualTo(replica.nowMillis + 1_000);
    assertThat(replica.apply(add("n", Add.newBuilder().setDelta(1).setTtlMillis(-1))).getStatus())
        .isEqualTo(Status.STATUS_INVALID);
  }

  /** H57: a retried add returns its original sum, regardless of later additions. */
  @Test
  void h57_aRepeatedAddTakesEffectOnceAndHasOneAnswer() {
    replica.apply(put("text", "forty"));
    List<Command> commands =
        List.of(
            from(7, 1, add("n", 5)),
            from(7, 2, addWithin("n", -6, 0, 10)),
            from(7, 3, add("{n}text", Long.MIN_VALUE)),
            from(7, 4, add("text", 1)));
    List<CommandResult> answers = commands.stream().map(replica::apply).toList();
    replica.apply(add("n", 100));
    replica.apply(put("text", "40"));
    assertThat(commands.stream().map(replica::apply)).containsExactlyElementsOf(answers);
    assertThat(replica.value("n")).isEqualTo("105");
    assertThat(replica.value("text")).isEqualTo("40");
  }
}
