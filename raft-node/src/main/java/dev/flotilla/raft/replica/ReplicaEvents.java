package dev.flotilla.raft.replica;

import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.raft.NodeEvents;
import dev.flotilla.raft.core.Effect;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.Role;
import java.util.StringJoiner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a replica's changes, such as those of role and membership, and adds them to the node's event
 * history for operators. Confined to the node's event loop thread.
 */
final class ReplicaEvents {
  private static final Logger log = LoggerFactory.getLogger(Replica.class);

  private final NodeEvents events;
  private final String node;
  private final int group;

  private final String name;

  private final LogThrottle roleThrottle = new LogThrottle();

  /** The last known leader since the process started, possibly this node, or 0 if none. */
  private int lastLeader;

  ReplicaEvents(NodeEvents events, String node, int group, String name) {
    this.events = events;
    this.node = node;
    this.group = group;
    this.name = name;
  }

  void roleChanged(Effect.RoleChanged changed, long nowNanos) {
    Role role = changed.role();
    long term = changed.term();
    int leader = changed.leader();
    int lostLeader = lastLeader;
    lastLeader = leader == 0 ? lastLeader : leader;
    if (!roleThrottle.shouldLog(changed, nowNanos)) {
      return;
    }
    log.info(
        "{} {}: {} in term {}, leader {}; {} earlier changes not logged",
        node,
        name,
        role,
        term,
        leader,
        roleThrottle.takeSuppressed());
    String inTerm = " in term " + term;
    switch (role) {
      case LEADER ->
          add(EventKind.EVENT_KIND_LEADER, term, leader, node + " leads " + name + inTerm);
      case CANDIDATE ->
          add(EventKind.EVENT_KIND_CAMPAIGN, term, 0, node + " asks for votes in " + name + inTerm);
      case PRE_CANDIDATE ->
          events.add(
              event(
                      EventKind.EVENT_KIND_CAMPAIGN,
                      term,
                      0,
                      node
                          + " hears no leader of "
                          + name
                          + " and asks who would vote for it"
                          + inTerm)
                  .setLostLeader(lostLeader));
      case FOLLOWER, LEARNER -> {
        if (leader == 0) {
          add(
              EventKind.EVENT_KIND_NO_LEADER,
              term,
              0,
              node + " knows no leader of " + name + inTerm);
        } else {
          add(
              EventKind.EVENT_KIND_FOLLOWER,
              term,
              leader,
              node + " follows n" + leader + " in " + name + inTerm);
        }
      }
    }
  }

  /** Reports a sender whose incarnation differs from the one in the membership. */
  void unknownPeer(Effect.UnknownPeerSeen seen, long term) {
    String registered = Long.toHexString(seen.registered());
    String sender = Long.toHexString(seen.incarnation());
    log.warn(
        "{} {} in term {}: node {} is registered as replica {}, ignoring replica {}",
        node,
        name,
        term,
        seen.node(),
        registered,
        sender);
    add(
        EventKind.EVENT_KIND_UNKNOWN_PEER,
        term,
        0,
        "n" + seen.node() + " uses a different replica than the one that " + name + " knows");
  }

  void removed(Effect.RemovalLearned learned, long term) {
    log.info(
        "{} {} in term {}: removed from the group at index {}, reported by node {}",
        node,
        name,
        term,
        learned.index(),
        learned.from());
    add(EventKind.EVENT_KIND_REMOVED, term, 0, name + " goes on without " + node);
  }

  void logDiffers(Effect.LogDiffers differs, long term) {
    log.error(
        "{} {} in term {}: the log of node {} differs from this one at {}, although the terms are"
            + " equal; a quorum decides which is wrong",
        node,
        name,
        term,
        differs.node(),
        differs.index());
    add(
        EventKind.EVENT_KIND_FAILED,
        term,
        0,
        "the logs of %s on %s and n%s differ at %s"
            .formatted(name, node, differs.node(), differs.index()));
  }

  void membersChanged(Effect.MembershipChanged changed, long term, int leader) {
    log.info(
        "{} {} in term {}: membership at {}: {}",
        node,
        name,
        term,
        changed.index(),
        changed.membership());
    add(
        EventKind.EVENT_KIND_MEMBERS,
        term,
        leader,
        name + " is made up of " + describe(changed.membership()));
  }

  /** Lists all members, of both configurations if joint, and marks the learners. */
  private static String describe(Membership membership) {
    StringJoiner names = new StringJoiner(" ");
    for (int node : membership.all()) {
      names.add("n" + node + (membership.isVoter(node) ? "" : " (learning)"));
    }
    return names.toString();
  }

  void snapshotInstalled(long index, long term, int leader) {
    log.info("{} {}: snapshot at {} installed", node, name, index);
    add(
        EventKind.EVENT_KIND_SNAPSHOT,
        term,
        leader,
        node + " installed a snapshot of " + name + " at index " + index);
  }

  void failed(String reason, Throwable cause, long term) {
    log.error("{} {} in term {}: replica stops: {}", node, name, term, reason, cause);
    add(
        EventKind.EVENT_KIND_FAILED,
        term,
        0,
        "the replica of " + name + " on " + node + " stopped itself: " + reason + ": " + cause);
  }

  private void add(EventKind kind, long term, int leader, String text) {
    events.add(event(kind, term, leader, text));
  }

  private NodeEvent.Builder event(EventKind kind, long term, int leader, String text) {
    return NodeEvent.newBuilder()
        .setKind(kind)
        .setGroup(group)
        .setGroupName(name)
        .setTerm(term)
        .setLeader(leader)
        .setText(text);
  }
}
