package dev.flotilla.control.cluster;

import dev.flotilla.proto.admin.v1.NodeEvent;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An entry in the cluster's event timeline, reported by a node, derived by comparing two status
 * polls, or caused by an operator through a balancer: a leadership transfer ({@code STEP_DOWN}) or
 * an injected fault ({@code CHAOS}).
 *
 * @param atMillis the time on the observer's wall clock
 * @param group the group's name, or null if the event concerns a whole node
 * @param node the name of the node concerned, or null if there is none
 * @param term the Raft term, or 0 if none applies
 * @param text a one-sentence description
 */
public record ClusterEvent(
    long atMillis,
    Kind kind,
    Severity severity,
    @Nullable String group,
    @Nullable String node,
    long term,
    String text) {

  public enum Kind {
    LEADER,
    ELECTION,
    MEMBERS,
    SNAPSHOT,
    /** A replica stopped itself after an error. */
    FAILED,
    DISK,
    /** A node started, is stopping, or received an administrative command. */
    CONFIGURATION,
    /** A backup reads from a node. */
    BACKUP_STEP,
    REACHABLE,
    UNREACHABLE,
    LEADERLESS,
    QUORUM_LOST,
    /** A group accepts writes again. */
    AVAILABLE,
    STEP_DOWN,
    CHAOS,
    /** A group or a node is added or removed, or its placement weight changes. */
    TOPOLOGY,
    /** A problem of a balancer, a backup or a quota has appeared or ended. */
    FINDING,
    /** A client began to delete a Redis database, a key prefix or a key range. */
    MASS_DELETION;

    /** Returns whether such events are detected by polling, rather than reported by a node. */
    public boolean isObservedExternally() {
      return switch (this) {
        case REACHABLE, UNREACHABLE, LEADERLESS, QUORUM_LOST, AVAILABLE -> true;
        case LEADER,
            ELECTION,
            MEMBERS,
            SNAPSHOT,
            FAILED,
            DISK,
            CONFIGURATION,
            BACKUP_STEP,
            STEP_DOWN,
            CHAOS,
            TOPOLOGY,
            FINDING,
            MASS_DELETION ->
            false;
      };
    }

    /** Returns the display name, such as {@code step-down}. */
    public String text() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  public enum Severity {
    INFO,
    WARN,
    BAD;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Converts an event reported by a node. Returns empty for redundant events. For example, a
   * follower's discovery of its leader is implied by the leader's own event.
   */
  static Optional<ClusterEvent> of(String node, NodeEvent event, EventFormatter formatter) {
    Kind kind =
        switch (event.getKind()) {
          case EVENT_KIND_LEADER -> Kind.LEADER;
          case EVENT_KIND_CAMPAIGN -> Kind.ELECTION;
          case EVENT_KIND_MEMBERS, EVENT_KIND_REMOVED, EVENT_KIND_UNKNOWN_PEER -> Kind.MEMBERS;
          case EVENT_KIND_SNAPSHOT -> Kind.SNAPSHOT;
          case EVENT_KIND_FAILED -> Kind.FAILED;
          case EVENT_KIND_MASS_DELETION -> Kind.MASS_DELETION;
          case EVENT_KIND_DISK_FULL, EVENT_KIND_DISK_AVAILABLE -> Kind.DISK;
          case EVENT_KIND_ADMIN ->
              EventFormatter.isBackupStep(event) ? Kind.BACKUP_STEP : Kind.CONFIGURATION;
          case EVENT_KIND_STARTED, EVENT_KIND_STOPPING -> Kind.CONFIGURATION;
          case EVENT_KIND_FOLLOWER, EVENT_KIND_NO_LEADER, EVENT_KIND_UNSPECIFIED, UNRECOGNIZED ->
              null;
        };
    if (kind == null) {
      return Optional.empty();
    }
    Severity severity =
        switch (event.getKind()) {
          case EVENT_KIND_FAILED, EVENT_KIND_DISK_FULL -> Severity.BAD;
          case EVENT_KIND_REMOVED, EVENT_KIND_UNKNOWN_PEER -> Severity.WARN;
          // The lost leader is the node that timed out, or 0, as in a first election.
          case EVENT_KIND_CAMPAIGN -> event.getLostLeader() == 0 ? Severity.INFO : Severity.WARN;
          case EVENT_KIND_MASS_DELETION -> event.getWholeDatabase() ? Severity.WARN : Severity.INFO;
          default -> Severity.INFO;
        };
    String group = event.getGroup() == 0 ? null : event.getGroupName();
    String text = formatter.format(node, event);
    // Every node is notified of a mass deletion and reports it. Omitting the node makes these
    // events equal, so that the timeline shows only one.
    String subject = kind == Kind.MASS_DELETION ? null : node;
    return Optional.of(
        new ClusterEvent(
            event.getAtMillis(), kind, severity, group, subject, event.getTerm(), text));
  }
}
