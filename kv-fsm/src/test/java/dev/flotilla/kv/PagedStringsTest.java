package dev.flotilla.kv;

import static dev.flotilla.common.operation.ValueLimits.STRING_PAGE_BYTES;
import static dev.flotilla.kv.Commands.utf8;
import static dev.flotilla.kv.TxnSteps.txn;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Patch;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.proto.mvcc.v1.QueryResult;
import dev.flotilla.proto.mvcc.v1.ReadEvents;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Patches change a string in place, and every reader sees it as if it had been written whole. */
final class PagedStringsTest {
  private static final String KEY = "k";
  private static final int SIZE = 3 * STRING_PAGE_BYTES;

  private final KvReplica replica = KvReplica.owningAll();

  private static Command patch(int size, int offset, String text) {
    Put.Builder put = Put.newBuilder().setKey(utf8(KEY)).setPatchedBytes(size);
    put.addPatches(Patch.newBuilder().setOffset(offset).setContent(utf8(text)));
    return Command.newBuilder().setPut(put).build();
  }

  private static String patched(String value, int size, int offset, String text) {
    StringBuilder result = new StringBuilder(value);
    result.setLength(size);
    return result.replace(offset, offset + text.length(), text).toString();
  }

  private static Command readPage(long number) {
    Command.Builder read = TxnSteps.read(KEY).toBuilder();
    read.getReadBuilder().setAnyType(true).setOmitValue(true).setStringPages(true).addParts(number);
    return read.build();
  }

  private CommandResult evaluate(Command read) {
    return replica.query(TxnSteps.snapshot(read)).getEvaluated().getResults(0);
  }

  private QueryResult history(long from) {
    Query query = Query.newBuilder().setEvents(ReadEvents.newBuilder().setRevision(from)).build();
    byte[] result = replica.machine.query(query.toByteArray(), 0);
    return Objects.requireNonNull(Messages.parse(QueryResult.parser(), result));
  }

  private List<String> watchedValues() {
    List<String> values = new ArrayList<>();
    for (long next = 1; next <= replica.machine.applied().index(); ) {
      QueryResult page = history(next);
      assertThat(page.hasEvents()).isTrue();
      for (Event event : page.getEvents().getEventsList()) {
        if (event.getType() == Event.EventType.PUT) {
          values.add(event.getKv().getValue().toStringUtf8());
        }
      }
      next = page.getEvents().getNextRevision();
    }
    return values;
  }

  private void assertAllReadersSee(String value, int page) {
    assertThat(replica.value(KEY)).isEqualTo(value);
    assertThat(evaluate(TxnSteps.read(KEY)).getValue()).isEqualTo(utf8(value));
    Query.Builder list = Commands.list(KEY, 10).toBuilder();
    list.getListBuilder().setMaxValueBytes(1 << 20).setMaxBytes(1 << 20);
    assertThat(replica.query(list.build()).getKeys(0).getValue()).isEqualTo(utf8(value));
    list.getListBuilder().setLimit(0).getSlotsBuilder().addSlots(TxnSteps.slotOf(KEY));
    assertThat(replica.query(list.build()).getKeys(0).getValue()).isEqualTo(utf8(value));
    assertThat(replica.query(list.build()).getKeys(0).getSizeBytes()).isEqualTo(value.length());
    int start = Math.min(value.length(), page * STRING_PAGE_BYTES);
    assertThat(evaluate(readPage(page)).getParts(0).getContent().toStringUtf8())
        .isEqualTo(value.substring(start, Math.min(value.length(), start + STRING_PAGE_BYTES)));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void readersAndLateWatchersSeeEveryVersion(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> versions = new ArrayList<>();
    String value = "";
    for (int step = 1; step <= 60; step++) {
      switch (random.nextInt(10)) {
        case 0 -> {
          value = String.valueOf(step % 10).repeat(1 + random.nextInt(2 * SIZE));
          replica.apply(Commands.put(KEY, value));
        }
        case 1 -> {
          replica.apply(Commands.touch(KEY, 1_000, Commands.ALWAYS, false));
          if (!value.isEmpty()) {
            assertAllReadersSee(value, 1);
          }
          replica.tickAfter(1_000);
          value = "";
          continue;
        }
        default -> {
          String text = ("<" + step).repeat(random.nextInt(4) == 0 ? 7_000 : 1);
          int offset = random.nextInt(value.length() + STRING_PAGE_BYTES);
          int size = Math.max(value.length(), offset + text.length() + random.nextInt(2) * 9_000);
          Command patch = patch(size, offset, text);
          if (random.nextBoolean()) {
            replica.apply(txn(patch));
          } else {
            Attempt attempt = TxnSteps.attempt(step, "anchor");
            replica.apply(
                TxnSteps.resolve(attempt, replica.apply(TxnSteps.prepare(attempt, patch))));
          }
          value = patched(value, size, offset, text);
        }
      }
      versions.add(value);
      assertAllReadersSee(value, random.nextInt(5));
    }
    replica.apply(Commands.delete(KEY));
    replica.tickAfter(1);

    assertThat(watchedValues().equals(versions)).as("the watched values are the versions").isTrue();
    assertThat(replica.machine.stats().keyBytes()).isZero();
  }

  @Test
  void aLockHoldsOnlyThePatchesAndTheirStringOutlastsItsExpiry() {
    replica.apply(Commands.putFor(KEY, "x".repeat(SIZE), 1_000));
    Attempt attempt = TxnSteps.attempt(1, "anchor");
    CommandResult prepared = replica.apply(TxnSteps.prepare(attempt, patch(SIZE, 1, "a")));
    long[] bytes = {0};
    replica.engine.scan(new byte[0], (_, value) -> (bytes[0] += value.length) >= 0);
    assertThat(bytes[0]).isLessThan(SIZE + 2_000);

    replica.tickAfter(2_000);
    replica.apply(TxnSteps.resolve(attempt, prepared));

    assertAllReadersSee("xa" + "x".repeat(SIZE - 2), 0);
  }

  @Test
  void aPatchTakesNothingFromAStringThatHasExpired() {
    replica.apply(Commands.putFor(KEY, "x".repeat(SIZE), 1_000));
    replica.waitMillis(1_000);
    replica.apply(txn(patch(SIZE, 1, "a")));

    assertAllReadersSee(patched("", SIZE, 1, "a"), 0);
  }

  @Test
  void aTransactionReadsAStringWhoseExpiryItHasChanged() {
    replica.apply(txn(patch(SIZE, 1, "a")));
    Command touch = Commands.touch(KEY, 1_000, Commands.ALWAYS, false);

    CommandResult stored = replica.apply(txn(Keep.KEEP_RESULTS, touch, TxnSteps.read(KEY)));
    CommandResult result = replica.apply(txn(Keep.KEEP_OUTCOME, touch, TxnSteps.read(KEY)));

    assertThat(stored.getStatus()).isEqualTo(Status.STATUS_VALUE_TOO_LARGE);
    assertThat(result.getResults(1).getValue()).isEqualTo(utf8(patched("", SIZE, 1, "a")));
  }

  @Test
  void aPatchNeedsPermissionToReadBecauseItsFailureRevealsTheSize() {
    Command patch = patch(9, 0, "a");

    assertThat(CommandOperation.of(patch).keyAccesses(patch))
        .isEqualTo(CommandOperation.ADD.keyAccesses(Commands.add(KEY, 1)));
  }

  @Test
  void aWatcherIsToldOfAVersionThatIsNoLongerRetained() {
    replica.apply(txn(patch(SIZE, 0, "first")));
    long first = replica.machine.applied().index();
    for (int step = 0; step < 280; step++) {
      replica.apply(txn(patch(SIZE, 0, String.valueOf(step % 10).repeat(SIZE))));
    }

    assertThat(history(first).getStatus())
        .isEqualTo(dev.flotilla.proto.mvcc.v1.Status.STATUS_COMPACTED);
    assertThat(history(first + 279).getEvents().getEvents(0).getKv().getValue())
        .isEqualTo(utf8("8".repeat(SIZE)));
  }

  @Test
  void aPatchFailsOnALongerStringOrACollection() {
    replica.apply(Commands.put(KEY, "abc"));
    assertThat(replica.apply(patch(2, 0, "x")).getStatus())
        .isEqualTo(Status.STATUS_CONDITION_FAILED);

    Command.Builder hash = Commands.put(KEY, "h").toBuilder();
    hash.getPutBuilder().setType(ValueType.VALUE_TYPE_HASH);
    replica.apply(hash.build());
    assertThat(replica.apply(patch(9, 0, "x")).getStatus())
        .isEqualTo(Status.STATUS_CONDITION_FAILED);
  }

  @Test
  void malformedPatchesAreRefused() {
    Command.Builder overlapping = patch(9, 0, "abc").toBuilder();
    overlapping.getPutBuilder().addPatchesBuilder().setOffset(2).setContent(utf8("d"));
    Command.Builder withValue = patch(9, 0, "abc").toBuilder();
    withValue.getPutBuilder().setValue(ByteString.copyFromUtf8("v"));

    assertThat(
            replica.applyEntry(
                patch(2, 0, "abc"),
                patch(0, 0, "a"),
                patch(-1, 0, "a"),
                patch(9, -1, "a"),
                patch(9, 0, ""),
                overlapping.build(),
                withValue.build(),
                patch(SIZE, 0, "only a transaction writes pages"),
                txn(patch(SIZE, 0, "a"), TxnSteps.read(KEY)),
                txn(Commands.put(KEY, "v"), patch(SIZE, 0, "a")),
                txn(patch(Integer.MAX_VALUE, 0, "a"))))
        .allMatch(result -> result.getStatus() == Status.STATUS_INVALID);
    assertThat(replica.machine.stats().keys()).isZero();
  }

  @Test
  void patchesAndPagesNeedLevel9() {
    // A replica of 0.7 would apply the malformed one as an empty put.
    Command malformed = patch(0, 0, "a");
    for (Command command :
        List.of(patch(9, 0, "a"), malformed, txn(patch(9, 0, "a")), txn(readPage(0)))) {
      assertThat(CommandOperation.levelOf(command.toByteString())).isEqualTo(Levels.V0_8);
    }
  }
}
