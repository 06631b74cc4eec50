package dev.flotilla.common.operation;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.admin.v1.BackupAction;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.InvalidCause;
import dev.flotilla.proto.kv.v1.Status;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Derives typed causes from the messages of release 0.7, which sends only text. No other class may
 * examine the text of one of Flotilla's own messages.
 *
 * <p>The methods for peers go when 0.7 can no longer be one. {@link #fromStored} reads a stored
 * format, and stays.
 */
public final class UntypedMessages {
  private static final Pattern QUOTA_FULL = Pattern.compile("(?s)the quota on '(.*)' is full");
  private static final Pattern OPERATION = Pattern.compile("operation (\\d{1,9}): ");

  private static final Pattern STARTED = Pattern.compile("\\S+ runs (\\S+) for .*");
  private static final List<Map.Entry<BackupAction, String>> BACKUP_ACTIONS =
      List.of(
          Map.entry(BackupAction.BACKUP_ACTION_CHECKPOINT, "take a checkpoint of "),
          Map.entry(BackupAction.BACKUP_ACTION_TAKE_LEASE, "take the lease for backups to "),
          Map.entry(BackupAction.BACKUP_ACTION_RELEASE_LEASE, "release the lease for backups to "));

  private UntypedMessages() {}

  /**
   * Returns the result of a transaction as a session or a Commit holds it, with its cause. Both
   * keep the form of release 0.7, so that all replicas have the same bytes and decide alike.
   */
  public static CommandResult fromStored(CommandResult result) {
    CommandResult.Builder typed = toStored(result).toBuilder();
    if (result.getStatus() == Status.STATUS_INVALID) {
      Matcher quota = QUOTA_FULL.matcher(result.getMessage());
      if (quota.matches()) {
        typed
            .setCause(InvalidCause.INVALID_CAUSE_QUOTA_FULL)
            .setQuotaPrefix(ByteString.copyFromUtf8(quota.group(1)));
      } else if (result.getMessage().equals("the value is too long")) {
        typed.setCause(InvalidCause.INVALID_CAUSE_VALUE_TOO_LONG);
      }
    }
    return typed.build();
  }

  public static CommandResult toStored(CommandResult result) {
    return result.toBuilder().clearCause().clearQuotaPrefix().build();
  }

  /** Returns a node's result, with its cause even if the node runs 0.7. */
  public static CommandResult fromNode(CommandResult result) {
    return result.getCause() == InvalidCause.INVALID_CAUSE_OTHER ? fromStored(result) : result;
  }

  /** Returns a node's event, with its action and subject even if the node runs 0.7. */
  public static NodeEvent fromNode(NodeEvent event) {
    if (!event.getSubject().isEmpty()) {
      return event;
    }
    NodeEvent.Builder typed = event.toBuilder();
    String message = event.getText();
    Matcher started = STARTED.matcher(message);
    if (event.getKind() == EventKind.EVENT_KIND_STARTED && started.matches()) {
      typed.setSubject(started.group(1));
    }
    BACKUP_ACTIONS.forEach(action -> {
      String start = action.getValue();
      if (message.startsWith(start)) {
        typed.setBackupAction(action.getKey()).setSubject(message.substring(start.length()));
      }
    });
    return typed.build();
  }

  /** Returns the operation for which a balancer of 0.7 has refused a transaction as malformed. */
  public static OptionalInt malformedOperation(String message) {
    Matcher start = OPERATION.matcher(message);
    return start.lookingAt()
        ? OptionalInt.of(Integer.parseInt(start.group(1)))
        : OptionalInt.empty();
  }
}
