package dev.flotilla.control.cluster;

import dev.flotilla.proto.admin.v1.NodeEvent;
import java.time.Instant;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rephrases a node's events as sentences for operators. The original texts are written for the
 * nodes' audit logs, whose consumers depend on the exact wording. Unrecognised texts are returned
 * unchanged.
 */
final class EventFormatter {
  private static final String CHECKPOINT = "take a checkpoint of ";
  private static final Pattern CALLER_ADDRESS = Pattern.compile("/?(\\[[^]]+]|[0-9.]+):[0-9]+$");
  private static final Pattern GROUP_OR_NODE_ID =
      Pattern.compile("\\b(group|node) ([0-9]{1,9})\\b");

  /** Matches the events of a backup target's lease. */
  private static final Pattern LEASE =
      Pattern.compile("(take|release) the lease for backups to (.*)");

  private static final Pattern STARTED = Pattern.compile("\\S+ runs (\\S+) for .*");

  private final Map<Integer, String> groupNames;

  EventFormatter(Map<Integer, String> groupNames) {
    this.groupNames = groupNames;
  }

  /**
   * Returns whether the event is one of the routine reads that every backup performs on every
   * group. The audit log records such a read as a checkpoint, or with the result "began".
   */
  static boolean isBackupStep(NodeEvent event) {
    return event.getText().startsWith(CHECKPOINT) || event.getResult().equals("began");
  }

  String format(String node, NodeEvent event) {
    return switch (event.getKind()) {
      case EVENT_KIND_ADMIN ->
          event.getCaller().equals("planner")
              ? formatPlannerEvent(node, event)
              : formatRequest(node, event);
      case EVENT_KIND_STARTED -> {
        Matcher started = STARTED.matcher(event.getText());
        yield started.matches()
            ? node + " has started with version " + started.group(1)
            : event.getText();
      }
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
    Matcher lease = LEASE.matcher(event.getText());
    if (lease.matches() && result.equals("done")) {
      String verb = lease.group(1).equals("take") ? "has begun to write" : "no longer writes";
      return "%s %s to the backup target %s".formatted(caller, verb, lease.group(2));
    }
    String command = replaceIdsWithNames(event.getText());
    if (command.startsWith(CHECKPOINT)) {
      return "%s took a checkpoint of %s for a backup by %s"
          .formatted(node, command.substring(CHECKPOINT.length()), caller);
    }
    String sentence = caller + " asked " + node + " to " + command;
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
