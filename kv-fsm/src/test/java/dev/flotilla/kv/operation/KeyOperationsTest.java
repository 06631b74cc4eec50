package dev.flotilla.kv.operation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Splice;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks requirements on every operation in kv.proto, including any added later. */
final class KeyOperationsTest {
  private static final OneofDescriptor OPERATIONS =
      Command.getDescriptor().getRealOneofs().getFirst();

  @Test
  void exactlyTheSingleKeyOperationsHaveAnImplementation() {
    assertThat(emptyCommands())
        .isNotEmpty()
        .allSatisfy(command ->
            assertThat(KeyOperations.of(command) != null)
                .isEqualTo(CommandOperation.of(command).isSingleKey()));
  }

  /** Otherwise a different command that reuses a sequence number would be mistaken for a retry. */
  @Test
  void everyFieldOfAnOperationChangesItsFingerprint() {
    List<Command> commands = new ArrayList<>();
    for (Command command : emptyCommands()) {
      if (CommandOperation.of(command).isSingleKey()) {
        FieldDescriptor operation = command.getOneofFieldDescriptor(OPERATIONS);
        Message empty = (Message) command.getField(operation);
        commands.add(command);
        for (FieldDescriptor field : operation.getMessageType().getFields()) {
          Message changed = empty.toBuilder().setField(field, someValue(field)).build();
          // Replicas of the previous release do not know unix_time, and must store the same hash.
          if (!field.getName().equals("unix_time")) {
            commands.add(command.toBuilder().setField(operation, changed).build());
          }
        }
      }
    }
    assertThat(commands).map(CommandFingerprint::of).isNotEmpty().doesNotHaveDuplicates();
  }

  @Test
  void everyFieldOfAnEditChangesTheFingerprint() {
    List<PartEdit.Builder> edits =
        List.of(
            PartEdit.newBuilder(),
            PartEdit.newBuilder().setNumber(1),
            PartEdit.newBuilder().setDelete(true),
            PartEdit.newBuilder().setContent(ByteString.EMPTY),
            PartEdit.newBuilder().setContent(ByteString.copyFromUtf8("x")),
            PartEdit.newBuilder().addSplices(Splice.newBuilder()),
            PartEdit.newBuilder().addSplices(Splice.newBuilder().setOffset(1)),
            PartEdit.newBuilder().addSplices(Splice.newBuilder().setRemove(1)),
            PartEdit.newBuilder()
                .addSplices(Splice.newBuilder().setInsert(ByteString.copyFromUtf8("x"))));

    assertThat(edits)
        .map(edit -> Command.newBuilder().setPut(Put.newBuilder().addEdits(edit)).build())
        .map(CommandFingerprint::of)
        .doesNotHaveDuplicates();
  }

  private static List<Command> emptyCommands() {
    Command none = Command.getDefaultInstance();
    return OPERATIONS.getFields().stream()
        .map(field -> none.toBuilder().setField(field, none.getField(field)).build())
        .toList();
  }

  private static Object someValue(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case INT -> 1;
      case LONG -> 1L;
      case BOOLEAN -> true;
      case BYTE_STRING -> ByteString.copyFromUtf8("x");
      case ENUM -> field.getEnumType().findValueByNumber(1);
      case MESSAGE ->
          field.isRepeated()
              ? List.of(DynamicMessage.getDefaultInstance(field.getMessageType()))
              : Condition.newBuilder().setPresent(true).build();
      default -> throw new AssertionError("add a value for " + field.getFullName());
    };
  }
}
