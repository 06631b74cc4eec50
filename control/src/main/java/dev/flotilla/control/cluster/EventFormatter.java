package dev.flotilla.control.cluster;

import dev.flotilla.common.operation.UntypedMessages;
import dev.flotilla.proto.admin.v1.BackupAction;
import dev.flotilla.proto.admin.v1.NodeEvent;
import java.time.Instant;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rephrases a node's events as sentences for operators. The original texts are written for the
 * nodes' audit logs, whose consumers depend on the exact wording. Other events keep their text.
 */
final class EventFormatter {

  private static final Pattern CALLER_ADDRESS = Pattern.compile("/?(\\[[^]]+]|[0-9.]+):[0-9]+$");
  private static final Pattern GROUP_OR_NODE_ID =
      Pattern.compile("\\b(group|node) ([0-9]{1,9})\\b");

  private final Map<Integer, String> groupNames;

  EventFormatter(Map<Integer, String> groupNames) {
    this.groupNames = groupNames;
  }

  /**
   * Returns whether the event is one of the routine reads that every backup performs on every
   * group. The audit log records such a read as a checkpoint, or with the result "began".
   */
  static boolean isBackupStep(NodeEvent event) {
    return UntypedMessages.fromNode(event).getBackupAction()
            == BackupAction.BACKUP_ACTION_CHECKPOINT
        || event.getResult().equals("began");
  }

  String format(String node, NodeEvent sent) {
    NodeEvent event = UntypedMessages.fromNode(sent);
    return switch (event.getKind()) {
      case EVENT_KIND_ADMIN ->
          event.getCaller().equals("planner")
              ? formatPlannerEvent(node, event)
              : formatRequest(node, event);
      case EVENT_KIND_STARTED ->
          event.getSubject().isEmpty()
              ? event.getText()
              : node + " has started with version " + event.getSubject();
      // A restore to just before the deletion needs the exact time, which the dashboard rounds.
      case EVENT_KIND_MASS_DELETION ->
          "At " + Instant.ofEpochMilli(event.getAtMillis()) + " " + event.getText();
      default -> event.getText();
    };
  }

  /** Formats an event caused by the planner, the component that places replicas and leaders. */
  private String formatPlannerEvent(String node, NodeEvent event) {
    return switch (event.getResult()) {
      case "started" -> "the planner begins to " + event.getText();
      case "done" -> "the planner has finished its step to " + event.getText();
      case "given-up" -> "the planner has given up its step to " + event.getText();
      // The event is a request that the planner sent to execute a step.
      default -> "the " + formatRequest(node, event);
    };
  }

  private String formatRequest(String node, NodeEvent event) {
    String caller = CALLER_ADDRESS.matcher(event.getCaller()).replaceFirst("$1");
    String result = event.getResult();
    BackupAction action = event.getBackupAction();
    if (action == BackupAction.BACKUP_ACTION_CHECKPOINT) {
      return "%s took a checkpoint of %s for a backup by %s"
          .formatted(node, replaceIdsWithNames(event.getSubject()), caller);
    }
    if (action != BackupAction.BACKUP_ACTION_NONE && result.equals("done")) {
      String verb =
          action == BackupAction.BACKUP_ACTION_TAKE_LEASE ? "started to write" : "no longer writes";
      return "%s %s to the backup target %s".formatted(caller, verb, event.getSubject());
    }
    String sentence = caller + " asked " + node + " to " + replaceIdsWithNames(event.getText());
    return result.equals("done") || result.equals("began")
        ? sentence
        : sentence + " (" + replaceIdsWithNames(result) + ")";
  }

  private String replaceIdsWithNames(String text) {
    return GROUP_OR_NODE_ID
        .matcher(text)
        .replaceAll(found -> {
          int id = Integer.parseInt(found.group(2));
          return Matcher.quoteReplacement(
              found.group(1).equals("node")
                  ? "n" + id
                  : groupNames.getOrDefault(id, found.group()));
        });
  }
}
