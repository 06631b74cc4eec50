package dev.flotilla.raft.replica;

import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ChangeStage;
import dev.flotilla.raft.MemberChangeListener;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Effect.Refusal;
import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.core.Membership;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out an operator's request to add, remove or replace a member of one group. This class
 * proposes the first step (a learner or a joint membership), and reports progress until the target
 * membership is settled. The Raft core of this leader or of the next one takes the later steps.
 */
final class MemberChange {
  private static final Logger log = LoggerFactory.getLogger(MemberChange.class);
  private static final long NANOS_PER_MILLI = 1_000_000L;
  private static final long DEFAULT_TIMEOUT_MILLIS = 300_000;

  /** One day. A limit is needed because this change blocks the group's other changes. */
  private static final long MAX_TIMEOUT_MILLIS = 86_400_000;

  /**
   * How long a step is retried while the core cannot start it: before the first commit of the term,
   * or during another change.
   */
  private static final long STEP_TIMEOUT_NANOS = 5_000 * NANOS_PER_MILLI;

  private static final long RETRY_EVERY_NANOS = 10 * NANOS_PER_MILLI;
  private static final long REPORT_EVERY_NANOS = 500 * NANOS_PER_MILLI;

  private enum Stage {
    STARTING,
    ADDING_LEARNER,
    CATCHING_UP,
    CHANGING_VOTERS,
    ROLLING_BACK,
    ENDED
  }

  private final ReplicaContext context;
  private final Replica replica;
  private final MemberChangeListener listener;

  /** The node to add, or 0 if there is none. */
  private final int addedNode;

  private final String address;

  /** The node to remove, or 0 if there is none. */
  private final int removedNode;

  private final String description;
  private final long timeoutMillis;
  private final long term;
  private Stage stage = Stage.STARTING;
  private long deadlineNanos;
  private long stepDeadlineNanos;

  /** The time of the next progress report, or of the next attempt at a refused step. */
  private long reportNanos;

  /** Whether the core has accepted a step that may still take effect. */
  private boolean stepAccepted;

  /** Whether the change has had to wait for a connection to the new node. */
  private boolean connectionAwaited;

  MemberChange(
      ReplicaContext context,
      Replica replica,
      ChangeMembersRequest request,
      MemberChangeListener listener) {
    this.context = context;
    this.replica = replica;
    this.listener = listener;
    AddMember added =
        request.hasReplace() ? request.getReplace().getReplacement() : request.getAdd();
    addedNode = added.getNode();
    address = added.getAddress();
    removedNode =
        request.hasReplace() ? request.getReplace().getNode() : request.getRemove().getNode();
    description =
        switch (request.getChangeCase()) {
          case ADD -> "adding node " + addedNode;
          case REMOVE -> "removing node " + removedNode;
          case REPLACE -> "replacing node " + removedNode + " by node " + addedNode;
          case CHANGE_NOT_SET -> "nothing";
        };
    timeoutMillis =
        request.getTimeoutMillis() == 0
            ? DEFAULT_TIMEOUT_MILLIS
            : Math.min(MAX_TIMEOUT_MILLIS, Integer.toUnsignedLong(request.getTimeoutMillis()));
    term = replica.term();
    deadlineNanos = context.nowNanos + timeoutMillis * NANOS_PER_MILLI;
    stepDeadlineNanos = context.nowNanos + STEP_TIMEOUT_NANOS;
    reportNanos = context.nowNanos;
  }

  /** Returns a description of the change, such as "adding node 4". */
  String description() {
    return description;
  }

  boolean hasEnded() {
    return stage == Stage.ENDED;
  }

  /** Returns the node that must be connected before the change can start, or 0 if there is none. */
  int awaitedNode() {
    return stage == Stage.STARTING && connectionAwaited ? addedNode : 0;
  }

  /** Returns the reason why the request is invalid, or null if it is valid. */
  @Nullable String validationError() {
    boolean replaces = addedNode != 0 && removedNode != 0;
    if (addedNode == 0 && removedNode == 0) {
      return "the request names no change";
    }
    if (addedNode < 0 || removedNode < 0 || addedNode == removedNode) {
      return "the node ids must be positive and distinct";
    }
    if (addedNode != 0 && (address.isEmpty() || address.length() > Member.MAX_ADDRESS_CHARS)) {
      return "the address of node " + addedNode + " is missing";
    }
    Membership membership = replica.status().membership();
    if (replaces && !membership.contains(removedNode) && !membership.isVoter(addedNode)) {
      return "node " + removedNode + " is no member";
    }
    return null;
  }

  long nextDeadlineNanos() {
    return Math.min(deadlineNanos, reportNanos);
  }

  void advance() {
    CoreStatus status = replica.status();
    if (isReached(status)) {
      end(
          ChangeStage.CHANGE_STAGE_DONE,
          stepAccepted ? "done" : "nothing to do: already in effect");
      return;
    }
    if (!replica.isLeader() || status.term() != term) {
      abandon("this node lost the leadership");
      return;
    }
    switch (stage) {
      case STARTING -> begin(status);
      case ADDING_LEARNER -> {
        if (status.membershipSettled()) {
          enter(Stage.CATCHING_UP, status);
        } else {
          checkDeadline(status);
        }
      }
      case CATCHING_UP -> catchUp(status);
      case CHANGING_VOTERS -> checkDeadline(status);
      case ROLLING_BACK -> rollBack(status);
      case ENDED -> {}
    }
    if (stage == Stage.STARTING || stage == Stage.ROLLING_BACK) {
      reportNanos = context.nowNanos + RETRY_EVERY_NANOS;
    }
  }

  private boolean isReached(CoreStatus status) {
    Membership membership = status.membership();
    return status.membershipSettled()
        && (addedNode == 0 || membership.voters().contains(addedNode))
        && (removedNode == 0 || !membership.contains(removedNode));
  }

  private void begin(CoreStatus status) {
    Membership membership = status.membership();
    boolean learnerFirst = addedNode != 0 && !membership.isVoter(addedNode);
    Membership target = learnerFirst ? withLearner(membership) : without(membership, removedNode);
    String error = learnerFirst ? null : quorumError(target, status);
    if (error != null) {
      refuse(error);
      return;
    }
    if (target.equals(membership)) {
      enter(Stage.CATCHING_UP, status); // started by an earlier leader
      return;
    }
    if (learnerFirst && !context.peers.isConnected(addedNode)) {
      awaitConnection();
      return;
    }
    if (proposeStep(target, status)) {
      stepAccepted = true;
      enter(learnerFirst ? Stage.ADDING_LEARNER : Stage.CHANGING_VOTERS, replica.status());
    }
  }

  /**
   * Waits for a connection to the new node, and fails the change after a timeout. If the node were
   * added first, the group's data would be sent to the address in the request, which is unverified.
   * Instead, either the new node dials this one, or this node dials an address that it knows from
   * its configuration or the cluster's metadata.
   */
  private void awaitConnection() {
    connectionAwaited = true;
    if (context.nowNanos - stepDeadlineNanos >= 0) {
      refuse(
          "node "
              + addedNode
              + " is not connected to this node: start it first, with a cluster file that names "
              + context.options.name());
    }
  }

  /**
   * Returns the membership with the new node as a learner that is to be promoted, in place of any
   * removed node, once it has caught up. The node keeps its recorded incarnation, if any.
   */
  private Membership withLearner(Membership membership) {
    TreeSet<Integer> learners = new TreeSet<>(membership.learners());
    learners.add(addedNode);
    Member member =
        new Member(
            addedNode,
            membership.incarnationOf(addedNode),
            address,
            /* promote= */ true,
            removedNode);
    return new Membership(membership.voters(), Set.of(), learners, Set.of(), membership.members())
        .with(member);
  }

  private static Membership without(Membership membership, int node) {
    TreeSet<Integer> voters = new TreeSet<>(membership.voters());
    voters.remove(node);
    TreeSet<Integer> learners = new TreeSet<>(membership.learners());
    learners.remove(node);
    return new Membership(voters, Set.of(), learners, Set.of(), membership.members());
  }

  /** Returns an error message if the target's voters lack a responsive majority, or null. */
  private @Nullable String quorumError(Membership target, CoreStatus status) {
    if (target.voters().isEmpty()) {
      return "node " + removedNode + " is the group's last voter";
    }
    long timeoutNanos = context.options.raft().electionTimeoutMaxNanos();
    List<String> unresponsive =
        target.voters().stream()
            .filter(node ->
                node != context.options.node()
                    && status.peers().stream()
                        .noneMatch(
                            peer -> peer.node() == node && peer.sinceContactNanos() < timeoutNanos))
            .sorted()
            .map(node -> "node " + node)
            .toList();
    int alive = target.voters().size() - unresponsive.size();
    return alive > target.voters().size() / 2
        ? null
        : "without node %s only %s of %s voters answer, and the group would stop; no answer from %s"
            .formatted(removedNode, alive, target.voters().size(), String.join(", ", unresponsive));
  }

  /** Returns whether the core accepted the step. A refused one is retried until its timeout. */
  private boolean proposeStep(Membership target, CoreStatus status) {
    Refusal refusal = replica.changeMembership(target);
    if (refusal == null) {
      return true;
    }
    if (refusal == Refusal.INVALID || context.nowNanos - stepDeadlineNanos >= 0) {
      onStepRefused(
          switch (refusal) {
            case NOT_LEADER -> "this node does not lead the group";
            case TRANSFERRING -> "leadership is being transferred";
            case CHANGE_IN_PROGRESS ->
                status.membershipSettled()
                    ? "this leader has not committed an entry of its term yet"
                    : "another change of members is under way";
            case NOT_CAUGHT_UP -> "too few of the voters that would remain keep up";
            case OVERLOADED, INVALID ->
                "the group cannot go from " + status.membership() + " to " + target;
          });
    }
    return false;
  }

  private void onStepRefused(String reason) {
    if (stage == Stage.ROLLING_BACK) {
      end(
          ChangeStage.CHANGE_STAGE_UNKNOWN,
          "node " + addedNode + " did not catch up in time and is a learner still: " + reason);
    } else {
      refuse(reason);
    }
  }

  private void catchUp(CoreStatus status) {
    Membership membership = status.membership();
    if (membership.voters().contains(addedNode)) {
      stepAccepted = true;
      enter(Stage.CHANGING_VOTERS, status);
    } else if (!membership.contains(addedNode)) {
      refuse("node " + addedNode + " is no longer a learner of the group");
    } else if (context.nowNanos - deadlineNanos >= 0) {
      stepDeadlineNanos = context.nowNanos + STEP_TIMEOUT_NANOS;
      deadlineNanos = stepDeadlineNanos + STEP_TIMEOUT_NANOS;
      stage = Stage.ROLLING_BACK;
      rollBack(status);
    } else if (context.nowNanos - reportNanos >= 0) {
      report(ChangeStage.CHANGE_STAGE_CATCHING_UP, "", status);
    }
  }

  /** Removes a learner that did not catch up in time. */
  private void rollBack(CoreStatus status) {
    Membership membership = status.membership();
    if (membership.voters().contains(addedNode)) {
      enter(Stage.CHANGING_VOTERS, status); // caught up meanwhile
    } else if (membership.contains(addedNode)) {
      Membership target = without(membership, addedNode);
      if (status.membershipSettled()) {
        proposeStep(target, status);
      } else {
        checkDeadline(status);
      }
    } else if (status.membershipSettled()) {
      refuse(
          "node %s did not catch up within %s ms and was removed again"
              .formatted(addedNode, timeoutMillis));
    } else {
      checkDeadline(status);
    }
  }

  private void checkDeadline(CoreStatus status) {
    if (context.nowNanos - deadlineNanos >= 0) {
      end(
          ChangeStage.CHANGE_STAGE_UNKNOWN,
          "not committed in time; the pending membership is " + status.membership());
    }
  }

  private void enter(Stage next, CoreStatus status) {
    stage = next;
    if (next == Stage.CHANGING_VOTERS) {
      deadlineNanos = Math.max(deadlineNanos, context.nowNanos + 2 * STEP_TIMEOUT_NANOS);
    }
    switch (next) {
      case ADDING_LEARNER ->
          report(
              ChangeStage.CHANGE_STAGE_ADDING_LEARNER,
              "node " + addedNode + " becomes a learner",
              status);
      case CATCHING_UP ->
          report(
              ChangeStage.CHANGE_STAGE_CATCHING_UP,
              "node " + addedNode + " is a learner and catches up",
              status);
      case CHANGING_VOTERS ->
          report(ChangeStage.CHANGE_STAGE_CHANGING_VOTERS, "the voters change", status);
      case STARTING, ROLLING_BACK, ENDED -> {}
    }
  }

  /** Ends the change because this node can no longer track its progress. */
  void abandon(String reason) {
    if (stage == Stage.ENDED) {
      return;
    }
    if (stepAccepted || stage == Stage.CATCHING_UP || stage == Stage.ROLLING_BACK) {
      end(
          ChangeStage.CHANGE_STAGE_UNKNOWN,
          reason + ": the group's next leader may finish it, ask that one for the members");
    } else {
      refuse(reason);
    }
  }

  /**
   * Cancels the change if it is waiting for this learner to catch up, so that a dead learner can be
   * removed without waiting for the timeout.
   */
  void cancelIfWaitingFor(int learner) {
    if (stage == Stage.CATCHING_UP && learner == addedNode) {
      end(ChangeStage.CHANGE_STAGE_UNKNOWN, "another request removes node " + learner);
    }
  }

  void refuse(String reason) {
    end(ChangeStage.CHANGE_STAGE_NOT_APPLIED, reason);
  }

  private void end(ChangeStage changeStage, String message) {
    stage = Stage.ENDED;
    log.info(
        "{} {} in term {}: {}: {}: {}",
        context.options.name(),
        replica.name,
        term,
        description,
        changeStage == ChangeStage.CHANGE_STAGE_DONE ? "done" : changeStage,
        message);
    report(changeStage, description + ": " + message, replica.status());
  }

  private void report(ChangeStage changeStage, String message, CoreStatus status) {
    reportNanos =
        stage == Stage.CATCHING_UP ? context.nowNanos + REPORT_EVERY_NANOS : Long.MAX_VALUE;
    ChangeMembersProgress.Builder progress =
        ChangeMembersProgress.newBuilder()
            .setStage(changeStage)
            .setMessage(message)
            .setLastIndex(status.lastIndex())
            .setLeader(replica.leader())
            .setLeaderAddress(replica.members.addressOf(replica.leader()))
            .addAllVoters(status.membership().voters())
            .addAllLearners(status.membership().learners());
    for (CoreStatus.PeerStatus peer : status.peers()) {
      if (peer.node() == addedNode) {
        progress.setMatchIndex(peer.matchIndex());
      }
    }
    try {
      listener.progress(progress.build());
    } catch (RuntimeException e) {
      // The listener failed; the change continues without it.
      log.warn(
          "{} {}: could not report the progress of {}",
          context.options.name(),
          replica.name,
          description,
          e);
    }
  }
}
