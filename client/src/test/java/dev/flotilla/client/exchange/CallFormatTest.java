package dev.flotilla.client.exchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.exchange.v1.Call;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that writes survive {@code CallFormat} encoding and decoding, and that a caller cannot get
 * any other fields or commands into the log.
 */
final class CallFormatTest {
  private static final UnknownFieldSet UNKNOWN =
      UnknownFieldSet.newBuilder()
          .addField(999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
          .build();

  private static final Set<String> OF_LEVEL_5 =
      Set.of(
          "Put.keep_ttl",
          "Put.type",
          "Put.expires_at_millis",
          "Put.keep_parts",
          "Touch.expires_at_millis",
          "Add.condition",
          "Condition.change_revision_is");

  /**
   * Returns two commands per single-key operation: one with every field set, and one with only the
   * fields of release 0.3, which is encoded as a different call type.
   */
  static List<Command> writes() {
    List<Command> writes = new ArrayList<>();
    for (FieldDescriptor op : Command.getDescriptor().getOneofs().getFirst().getFields()) {
      Command.Builder empty = Command.newBuilder();
      CommandOperation operation =
          CommandOperation.of(empty.setField(op, empty.getField(op)).build());
      if (operation.isSingleKey() && operation != CommandOperation.MARK_ABSENT) {
        writes.add((Command) fill(Command.newBuilder(), op, Set.of()).build());
        writes.add((Command) fill(Command.newBuilder(), op, OF_LEVEL_5).build());
      }
    }
    return writes;
  }

  private static Message.Builder fill(
      Message.Builder message, FieldDescriptor field, Set<String> without) {
    if (field.isRepeated()
        || field.getName().equals("absent_since")
        || without.contains(field.getContainingType().getName() + "." + field.getName())) {
      return message;
    }
    return message.setField(
        field,
        switch (field.getJavaType()) {
          case MESSAGE -> {
            Message.Builder inner = message.newBuilderForField(field);
            field.getMessageType().getFields().forEach(own -> fill(inner, own, without));
            yield inner.build();
          }
          case BYTE_STRING -> ByteString.copyFromUtf8(field.getName());
          case BOOLEAN -> true;
          case ENUM -> field.getEnumType().getValues().getLast();
          case INT -> field.getNumber();
          case LONG -> (long) field.getNumber();
          default -> throw new AssertionError("no example for " + field);
        });
  }

  private static Message withUnknownFields(Message message) {
    Message.Builder changed = message.toBuilder().setUnknownFields(UNKNOWN);
    message
        .getAllFields()
        .forEach((field, value) -> {
          if (value instanceof Message inner) {
            changed.setField(field, withUnknownFields(inner));
          }
        });
    return changed.build();
  }

  private static Call sent(Command command) {
    return CallFormat.encode(new KvRequest.Write(command)).build();
  }

  private static Command received(Call call) {
    return ((KvRequest.Write) CallFormat.decode(call)).message();
  }

  @ParameterizedTest
  @MethodSource("writes")
  void everyFieldOfAWriteArrives(Command write) {
    assertThat(received(sent(write))).isEqualTo(write);
  }

  @ParameterizedTest
  @MethodSource("writes")
  void unknownFieldsAreStrippedFromAWrite(Command write) {
    Call call = (Call) withUnknownFields(sent(write));

    assertThat(received(call).toByteString()).isEqualTo(write.toByteString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "mark_absent { key: 'k' }",
        "put { condition { absent_since: 1 } }",
        "delete { condition { present: true absent_since: 1 } }"
      })
  void theMarksOfWatchAreOnlyForTheRedisPort(String write) throws Exception {
    Call call = Call.newBuilder().setWrite(TextFormat.parse(write, Command.class)).build();

    assertThatExceptionOfType(IllegalArgumentException.class).isThrownBy(() -> received(call));
  }

  /** An old balancer would otherwise drop the field and write without the condition. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "put { keep_ttl: true }",
        "put { type: VALUE_TYPE_HASH }",
        "touch { expires_at_millis: 1 }",
        "put { condition { change_revision_is: 0 } }",
        "delete { condition { change_revision_is: 1 } }",
        "add { condition { change_revision_is: 1 } }"
      })
  void aWriteWithANewFieldIsACallThatAnOldBalancerRefuses(String write) throws Exception {
    assertThat(sent(TextFormat.parse(write, Command.class)).getOpCase())
        .isEqualTo(Call.OpCase.WRITE);
  }

  @ParameterizedTest
  @MethodSource("writes")
  void aTransactionRoundTripsAndAnInvalidOperationIsRejectedByIndex(Command write) {
    KvRequest.Txn txn = new KvRequest.Txn(List.of(write));
    assertThat(CallFormat.decode(CallFormat.encode(txn).build())).isEqualTo(txn);

    Command tick = Command.newBuilder().setTick(Tick.getDefaultInstance()).build();
    for (Command wrong : List.of((Command) withUnknownFields(write), tick)) {
      Call call = CallFormat.encode(new KvRequest.Txn(List.of(write, wrong))).build();
      assertThatExceptionOfType(CallFormat.MalformedOperation.class)
          .isThrownBy(() -> CallFormat.decode(call))
          .satisfies(malformed -> assertThat(malformed.index).isEqualTo(1));
    }
  }

  @Test
  void anUnknownFieldOfAnEditIsRefusedToo() {
    Command.Builder put = Command.newBuilder();
    put.getPutBuilder().addEditsBuilder().addSplicesBuilder().setUnknownFields(UNKNOWN);
    Call call = CallFormat.encode(new KvRequest.Txn(List.of(put.build()))).build();

    assertThatIllegalArgumentException().isThrownBy(() -> CallFormat.decode(call));
  }

  @Test
  void aLockedKeyHasACodeThatAnOldClientRetries() {
    KvAnswer locked =
        KvAnswer.Failed.unanswered(1, 1, KvAnswer.FailureCode.KEY_LOCKED, false, "locked");

    assertThat(AnswerFormat.encodeKv(locked).getFailure().getCode()).isEqualTo("SLOT_MOVING");
  }

  @Test
  void aDeleteByPrefixAsksOnlyForNamesAndLearnsOfWatchers() {
    KvRequest names = KvRequest.Scan.names(KeyInterval.ofPrefix(ByteString.copyFromUtf8("a")), 9);
    KvAnswer page = new KvAnswer.Keys(1, 1, List.of(), null, 1, false, 2);

    assertThat(CallFormat.decode(CallFormat.encode(names).build())).isEqualTo(names);
    assertThat(AnswerFormat.encodeKv(page).getKeys().getMessagesPerDelete()).isEqualTo(2);
  }

  @Test
  void aKeyOfALaterReleasesTypeIsListedAsUnknown() {
    KvAnswer.Key key = new KvAnswer.Key(ByteString.EMPTY, 1, 0, 0, null, ValueType.UNRECOGNIZED, 0);
    KvAnswer page = new KvAnswer.Keys(1, 1, List.of(key), null);

    assertThat(AnswerFormat.encodeKv(page).getKeys().getKeys(0).getType())
        .isEqualTo(ValueType.UNRECOGNIZED);
  }

  /**
   * The decoded commands must not change, because retry sessions hold fingerprints of the commands
   * that a 0.3.0 balancer built from these calls.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          add { delta: 1 }                        | add { delta: 1 min: -9223372036854775808 max: 9223372036854775807 }
          add { min: 0 }                          | add { min: 0 max: 9223372036854775807 }
          add { max: 0 }                          | add { min: -9223372036854775808 max: 0 }
          put { condition {} }                    | put {}
          put { condition { revision_is: 0 } }    | put { condition { revision_is: 0 } }
          put { condition { absent: false } }     | put { condition { absent: true } }
          delete {}                               | delete { condition {} }
          delete { condition { present: false } } | delete { condition { present: true } }
          touch { condition { present: false } }  | touch { condition { present: true } }
          id { seq: 7 acked_below: 7 } put {}     | put {}
          """)
  void theMappingFromCallsToCommandsIsPinned(String call, String command) throws Exception {
    assertThat(received(TextFormat.parse(call, Call.class)))
        .isEqualTo(TextFormat.parse(command, Command.class));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "put { ttl_millis: 0x8000000000000000 }",
        "put { restored_revision: 0x8000000000000000 }",
        "add { ttl_millis: 0x8000000000000000 }",
        "touch { ttl_millis: 0x8000000000000000 }"
      })
  void aNumberOutOfRangeIsRefused(String text) throws Exception {
    Call call = TextFormat.parse(text, Call.class);

    assertThatIllegalArgumentException()
        .isThrownBy(() -> CallFormat.decode(call))
        .withMessage("a time to live or a revision is out of range");
  }

  /** A balancer of 0.7 rejects a transaction if an operation has a field that it does not know. */
  @Test
  void theOperationsOfATransactionTravelWithoutUnixTime() {
    Command.Builder plain = Command.newBuilder();
    plain.getPutBuilder().setKey(ByteString.copyFromUtf8("k")).setExpiresAtMillis(7);
    Command.Builder onWallClock = plain.clone();
    onWallClock.getPutBuilder().setUnixTime(true);
    List<Command> ops = List.of(plain.build(), onWallClock.build());

    Call call = CallFormat.encode(new KvRequest.Txn(ops)).build();

    assertThat(call.getTxn().getOpsList()).containsOnly(plain.build());
    assertThat(((KvRequest.Txn) CallFormat.decode(call)).ops()).isEqualTo(ops);
  }
}
