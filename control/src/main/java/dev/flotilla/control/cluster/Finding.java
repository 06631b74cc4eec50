package dev.flotilla.control.cluster;

import dev.flotilla.control.cluster.ClusterEvent.Severity;
import java.util.List;

/**
 * One problem in a cluster's {@link Diagnosis}, with its remedy.
 *
 * @param severity {@code BAD} if client requests are failing, or {@code WARN} if none fail yet
 * @param groups the names of the affected groups; may be empty
 * @param subjects the names of the groups or nodes that the cause refers to
 * @param cause the cause, worded for one subject, such as {@code 1 of 3 voters answers}
 * @param remedy the remedy, worded for one subject, such as {@code start n2 or n4}
 * @param ofSeveral the cause and the remedy, worded for several subjects
 * @param commands suggested commands for the operator's shell; may be empty
 * @param sinceMillis the estimated wall-clock time at which the problem started
 */
public record Finding(
    Severity severity,
    List<String> groups,
    List<String> subjects,
    String cause,
    String remedy,
    String ofSeveral,
    List<String> commands,
    Runbook runbook,
    long sinceMillis) {

  public Finding {
    groups = List.copyOf(groups);
    subjects = List.copyOf(subjects);
    commands = List.copyOf(commands);
  }

  Finding(
      Severity severity,
      List<String> groups,
      List<String> subjects,
      Phrase cause,
      Phrase remedy,
      List<String> commands,
      Runbook runbook,
      long sinceMillis) {
    this(
        severity,
        groups,
        subjects,
        cause.singular(),
        remedy.singular(),
        cause.plural() + "; " + remedy.plural(),
        commands,
        runbook,
        sinceMillis);
  }

  /** Returns a copy with other commands, and with a suffix after the remedy. */
  Finding with(String suffix, List<String> otherCommands) {
    return new Finding(
        severity,
        groups,
        subjects,
        cause,
        remedy + suffix,
        ofSeveral + suffix,
        otherCommands,
        runbook,
        sinceMillis);
  }

  /** Returns the finding as one line, such as {@code g1: 1 of 3 voters answers; start n2 or n4}. */
  public String text() {
    return Diagnosis.formatList(subjects, "and")
        + ": "
        + (subjects.size() > 1 ? ofSeveral : cause + "; " + remedy);
  }

  /** A section of {@code docs/operate/runbook.md}, which covers one kind of problem. */
  public enum Runbook {
    /** A group has lost its quorum, or its leader cannot serve. */
    NO_LEADER("FlotillaNoLeader"),
    /** A majority of a group runs, but has elected no leader. */
    NO_LEADER_SEEN("FlotillaNoLeaderSeen"),
    NODE_DOWN("FlotillaNodeDown"),
    /** A node runs, but is persistently slow or hard to reach. */
    NODE_DEGRADED("FlotillaNodeDegraded"),
    BALANCER_MISSING("FlotillaBalancerMissing"),
    REPLICA_FAILED("FlotillaReplicaFailed"),
    FOLLOWER_LAGGING("FlotillaFollowerLagging"),
    /** A member does not respond to its leader, or has lost its data. */
    FOLLOWER_SILENT("FlotillaFollowerSilent"),
    /** A member is catching up by itself, and will then vote. */
    CATCHING_UP("FlotillaFollowerSilent"),
    DISK_FULL("FlotillaDiskFull"),
    SLOW_FSYNC("FlotillaSlowFsync"),
    /** RocksDB makes writes wait until its flushes and compactions have caught up. */
    WRITE_STALL("FlotillaWriteStall"),
    /** A slot migration does not finish. */
    MOVE_STUCK("FlotillaMoveStuck"),
    /** A transaction has kept keys locked for too long. */
    LOCK_STUCK("FlotillaLockStuck"),
    /** A group would not survive the loss of one node, machine or zone. */
    GROUP_FRAGILE("FlotillaGroupFragile"),
    /** One site (data centre) has a majority of a group's voters. */
    SITE_HOLDS_MAJORITY("FlotillaSiteHoldsMajority"),
    /** A node's zone is not among the configured sites. */
    SITE_NOT_LISTED("FlotillaSiteNotListed"),
    /** The replicated clock by which a group's keys expire is ahead of the nodes' wall clocks. */
    TIME_AHEAD("FlotillaTimeAhead"),
    QUOTA_FULL("FlotillaQuotaFull"),
    QUOTA_NEARLY_FULL("FlotillaQuotaNearlyFull"),
    /** A Redis command was recently rejected for exceeding a limit. */
    LIMIT_EXCEEDED("FlotillaLimitExceeded"),
    LIMIT_NEARLY_FULL("FlotillaLimitNearlyFull"),
    BACKUP_OLD("FlotillaBackupOld"),
    /** A TLS handshake fails. */
    CERTIFICATE("FlotillaCertificateExpires"),
    /** A periodic background task keeps failing. */
    TASK_FAILING("FlotillaTaskFailing");

    private final String heading;

    Runbook(String heading) {
      this.heading = heading;
    }

    public String heading() {
      return heading;
    }
  }
}
