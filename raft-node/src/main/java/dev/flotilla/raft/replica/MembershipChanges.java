package dev.flotilla.raft.replica;

import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ChangeStage;
import dev.flotilla.raft.MemberChangeListener;
import java.util.Iterator;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The membership changes that operators have requested here, at most one per group. */
public final class MembershipChanges {
  private final ReplicaContext context;
  private final SortedMap<Integer, MemberChange> running = new TreeMap<>();

  public MembershipChanges(ReplicaContext context) {
    this.context = context;
  }

  /** Returns the final progress message for a change that never started. */
  public static ChangeMembersProgress refusal(String message) {
    return ChangeMembersProgress.newBuilder()
        .setStage(ChangeStage.CHANGE_STAGE_NOT_APPLIED)
        .setMessage(message)
        .build();
  }

  public void start(
      ChangeMembersRequest request,
      MemberChangeListener listener,
      SortedMap<Integer, Replica> replicas) {
    int group = request.getGroup();
    Replica replica = replicas.get(group);
    MemberChange previous = running.get(group);
    if (replica == null) {
      listener.progress(refusal("this node does not host group " + group));
      return;
    }
    MemberChange change = new MemberChange(context, replica, request, listener);
    if (!replica.isLeader()) {
      change.refuse(
          "this node does not lead "
              + replica.name
              + (replica.leader() == 0 ? "" : ", node " + replica.leader() + " does"));
      return;
    }
    if (previous != null && request.hasRemove()) {
      // Removing a learner cancels the change that is waiting for that learner to catch up.
      previous.cancelIfWaitingFor(request.getRemove().getNode());
    }
    if (previous != null && !previous.hasEnded()) {
      change.refuse("one change at a time: this node is " + previous.description() + " already");
      return;
    }
    String error = change.validationError();
    if (error != null) {
      change.refuse(error);
      return;
    }
    running.put(group, change);
  }

  /** Continues all changes. Called in every pass of the event loop, before the log is written. */
  public void advance() {
    for (Iterator<MemberChange> all = running.values().iterator(); all.hasNext(); ) {
      MemberChange change = all.next();
      change.advance();
      if (change.hasEnded()) {
        all.remove();
      }
    }
  }

  /**
   * Returns the nodes that are to be added to a group but have no connection to this node yet. A
   * leader proposes a new member only once it is connected, because the address in the operator's
   * request is unverified and the group's data must not be sent there.
   */
  public Set<Integer> awaitedNodes() {
    if (running.isEmpty()) {
      return Set.of();
    }
    return running.values().stream()
        .map(MemberChange::awaitedNode)
        .filter(node -> node != 0)
        .collect(Collectors.toSet());
  }

  public long nextDeadlineNanos() {
    long deadline = Long.MAX_VALUE;
    for (MemberChange change : running.values()) {
      deadline = Math.min(deadline, change.nextDeadlineNanos());
    }
    return deadline;
  }

  public void close(int group) {
    MemberChange change = running.remove(group);
    if (change != null) {
      change.abandon("this node has closed its replica");
    }
  }

  public void close() {
    running.values().forEach(change -> change.abandon("the node has stopped"));
    running.clear();
  }
}
