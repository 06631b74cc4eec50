package dev.flotilla.server.node;

import dev.flotilla.control.cluster.BackupTarget;
import dev.flotilla.proto.admin.v1.MemberStatus;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.TransferLeadershipReply;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Converts a node's status messages to the JSON documents of its HTTP endpoints. Groups and nodes
 * appear by name. An unknown leader or time of last contact is null.
 */
public record StatusJson(ClusterConfig config, ClusterConfig.Node self) {
  /**
   * Returns the body of {@code GET /raft/status}, which has the fields of the first group at the
   * top level, and all groups under {@code groups}.
   */
  Map<String, @Nullable Object> raftStatus(NodeStatus status, boolean withHash) {
    List<Map<String, @Nullable Object>> replicas =
        status.getReplicasList().stream().map(replica -> replica(replica, withHash)).toList();
    Map<String, @Nullable Object> document =
        Json.object(
            "node", status.getName(),
            "id", status.getNode(),
            "cluster", config.clusterId(),
            "pid", ProcessHandle.current().pid());
    return withGroups(document, replicas);
  }

  private Map<String, @Nullable Object> replica(ReplicaStatus replica, boolean withHash) {
    Map<String, @Nullable Object> document =
        Json.object(
            "group", replica.getGroupName(),
            "state", name(replica.getRole(), "ROLE_"),
            "membership", name(replica.getMembershipStatus(), "MEMBERSHIP_STATUS_"),
            "term", replica.getTerm(),
            "leader", nodeName(replica.getLeader()),
            "timeSinceLastHeartbeat",
                replica.hasSinceLeaderContactMillis()
                    ? replica.getSinceLeaderContactMillis()
                    : null,
            "commitIndex", replica.getCommitIndex(),
            "appliedIndex", replica.getAppliedIndex(),
            "firstLogIndex", replica.getFirstIndex(),
            "lastLogIndex", replica.getLastIndex(),
            "stateHash", withHash ? HexFormat.of().toHexDigits(replica.getStateHash()) : null,
            "voters", replica.getVotersList().stream().map(this::nodeName).toList(),
            "learners", replica.getLearnersList().stream().map(this::nodeName).toList(),
            "changing", !replica.getMembershipSettled(),
            "peers", replica.getPeersList().stream().map(this::peer).toList(),
            "elections", replica.getElections(),
            "leaderChanges", replica.getLeaderChanges(),
            "snapshotsSent", replica.getSnapshotsSent(),
            "snapshotsInstalled", replica.getSnapshotsInstalled(),
            "compactions", replica.getCompactions());
    if (!replica.getFailure().isEmpty()) {
      document.put("failure", replica.getFailure());
    }
    return document;
  }

  private Map<String, @Nullable Object> peer(PeerProgress peer) {
    return Json.object(
        "node", nodeName(peer.getNode()),
        "progress", peer.getState(),
        "matchIndex", peer.getMatchIndex(),
        "nextIndex", peer.getNextIndex(),
        "timeSinceContact", peer.getSinceContactMillis());
  }

  /**
   * Returns the body of {@code GET /status}. A backup target is a storage location, and the
   * restorable age is the age of the newest point that the most outdated target can restore.
   */
  Map<String, @Nullable Object> status(NodeStatus status) {
    ReplicaStatus first = status.getReplicasCount() > 0 ? status.getReplicas(0) : null;
    return Json.object(
        "id", status.getNode(),
        "name", status.getName(),
        "cluster", config.clusterId(),
        "state", first == null ? null : name(first.getRole(), "ROLE_"),
        "term", first == null ? 0 : first.getTerm(),
        "uptime", status.getUptimeMillis(),
        "version", status.getVersion(),
        "pid", ProcessHandle.current().pid(),
        "groups", status.getReplicasList().stream().map(ReplicaStatus::getGroupName).toList(),
        "walBytes", status.getWalBytes(),
        "restorableAge",
            status.getBackup().hasRestorableAgeMillis()
                ? status.getBackup().getRestorableAgeMillis()
                : null,
        "backupTargets", BackupTarget.listFrom(status.getBackup()),
        "fsyncs", status.getFsyncs());
  }

  /** Returns the body of {@code GET /cluster}: each group's known members, leader and term. */
  Map<String, @Nullable Object> cluster(NodeStatus status) {
    List<Map<String, @Nullable Object>> groups =
        status.getReplicasList().stream()
            .map(replica ->
                Json.object(
                    "group", replica.getGroupName(),
                    "leader", nodeName(replica.getLeader()),
                    "term", replica.getTerm(),
                    "changing", !replica.getMembershipSettled(),
                    "members", replica.getMembersList().stream().map(this::member).toList()))
            .toList();
    return withGroups(Json.object("cluster", config.clusterId(), "node", self.name()), groups);
  }

  private static Map<String, @Nullable Object> withGroups(
      Map<String, @Nullable Object> document, List<Map<String, @Nullable Object>> groups) {
    if (!groups.isEmpty()) {
      document.putAll(groups.getFirst());
    }
    document.put("groups", groups);
    return document;
  }

  private Map<String, @Nullable Object> member(MemberStatus member) {
    Map<String, @Nullable Object> document =
        Json.object(
            "id", member.getNode(),
            "name", nodeName(member.getNode()),
            "grpc", member.getAddress());
    config
        .findNode(member.getNode())
        .ifPresent(node -> document.put("http", node.http().advertise().toString()));
    document.put("voter", member.getVoter());
    // A leaving member is only in the outgoing half of a joint configuration.
    if (member.getLeaving()) {
      document.put("leaving", true);
    }
    return document;
  }

  /** Returns the body of {@code POST /step-down}: the result of each group's transfer. */
  public Map<String, @Nullable Object> transfers(TransferLeadershipReply reply) {
    List<?> transfers =
        reply.getTransfersList().stream()
            .map(transfer ->
                Json.object(
                    "group", config.groupName(transfer.getGroup()),
                    "done", transfer.getDone(),
                    "leader", nodeName(transfer.getLeader()),
                    "message", transfer.getMessage()))
            .toList();
    return Json.object("node", self.name(), "transfers", transfers);
  }

  private @Nullable String nodeName(int id) {
    return id == 0 ? null : config.nodeName(id);
  }

  /** Returns a constant's name without its prefix: {@code LEADER} for {@code ROLE_LEADER}. */
  private static String name(Enum<?> value, String prefix) {
    String name = value.name();
    return !name.startsWith(prefix) || name.endsWith("UNSPECIFIED")
        ? "UNKNOWN"
        : name.substring(prefix.length());
  }
}
