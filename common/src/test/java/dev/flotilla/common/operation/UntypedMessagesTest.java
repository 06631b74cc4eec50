package dev.flotilla.common.operation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.admin.v1.BackupAction;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.InvalidCause;
import dev.flotilla.proto.kv.v1.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the translation against texts that are copied from release 0.7. */
final class UntypedMessagesTest {
  @ParameterizedTest
  @ValueSource(strings = {"", "a/", "a' is full", "line\u2028break"})
  void aFullQuotaIsStoredAsBeforeAndKeepsItsPrefix(String prefix) {
    CommandResult typed = QuotaLimits.refusal(ByteString.copyFromUtf8(prefix));
    CommandResult old = invalid("the quota on '" + prefix + "' is full");

    assertThat(UntypedMessages.toStored(typed)).isEqualTo(old);
    assertThat(UntypedMessages.fromStored(old)).isEqualTo(typed);
    assertThat(UntypedMessages.fromNode(old)).isEqualTo(typed);
  }

  @Test
  void aValueThatIsTooLongIsStoredAsBefore() {
    CommandResult old = invalid("the value is too long");

    assertThat(UntypedMessages.toStored(ValueLimits.TOO_LONG)).isEqualTo(old);
    assertThat(UntypedMessages.fromNode(old)).isEqualTo(ValueLimits.TOO_LONG);
  }

  @Test
  void aCauseInTheLogIsIgnoredAsAnOlderReplicaIgnoresIt() {
    CommandResult typed =
        invalid("other words").toBuilder().setCause(InvalidCause.INVALID_CAUSE_QUOTA_FULL).build();

    assertThat(UntypedMessages.fromStored(typed)).isEqualTo(invalid("other words"));
    assertThat(UntypedMessages.fromNode(typed)).isEqualTo(typed);
  }

  @Test
  void anEventGetsItsActionAndSubject() {
    NodeEvent old = NodeEvent.newBuilder().setText("release the lease for backups to /b").build();

    assertThat(UntypedMessages.fromNode(old))
        .isEqualTo(
            old.toBuilder()
                .setBackupAction(BackupAction.BACKUP_ACTION_RELEASE_LEASE)
                .setSubject("/b")
                .build());
  }

  @Test
  void aMalformedOperationGetsItsIndex() {
    assertThat(UntypedMessages.malformedOperation("operation 3: it has no key")).hasValue(3);
    assertThat(UntypedMessages.malformedOperation("the key is empty")).isEmpty();
  }

  private static CommandResult invalid(String message) {
    return CommandResult.newBuilder().setStatus(Status.STATUS_INVALID).setMessage(message).build();
  }
}
