package dev.flotilla.simulation;

import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Member;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.core.Role;
import dev.flotilla.raft.fsm.StateMachine;
import dev.flotilla.simulation.control.SimulatedControlPlane;
import dev.flotilla.simulation.workload.Workload;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a simulated cluster has converged after all faults have ended.
 *
 * @param world the simulated cluster, whose hosts are its nodes
 * @param workload the simulated clients, whose pending work is their unfinished transactions and
 *     cleanup
 */
record ConvergenceCheck(World world, Workload workload, @Nullable SimulatedControlPlane control) {
  /**
   * Describes the conditions for convergence that do not hold yet. The list is empty once the
   * cluster has converged.
   */
  List<String> unmetConditions() {
    List<String> unmet = new ArrayList<>();
    if (!workload.isIdle()) {
      unmet.add("operations are still under way");
    }
    unmet.addAll(workload.pendingWork());
    if (control != null) {
      unmet.addAll(control.unmetConditions());
    }
    world.groups().forEach(group -> check(group, unmet));
    return unmet;
  }

  private void check(int group, List<String> unmet) {
    List<Integer> leaders = new ArrayList<>();
    for (int node : world.hostsOf(group)) {
      CoreStatus status = world.host(node).status(group);
      if (status == null) {
        unmet.add("n" + node + " is down");
        return;
      }
      if (status.role() == Role.LEADER) {
        leaders.add(node);
      }
    }
    CoreStatus leader = world.leaderStatus(group);
    if (leader == null || leaders.size() > 1) {
      unmet.add("g" + group + " is led by " + leaders);
      return;
    }
    Membership membership = leader.membership();
    // The promote flag marks a learner that is still to become a voter.
    if (membership.isJoint() || membership.members().values().stream().anyMatch(Member::promote)) {
      unmet.add("g%d is between two memberships: %s".formatted(group, leader));
    }
    long commit = leader.commitIndex();
    for (int node : membership.voters()) {
      CoreStatus status = world.host(node).status(group);
      if (status == null
          || status.leader() != leaders.getFirst()
          || status.appliedIndex() < commit) {
        unmet.add("n%d of g%d is not up to %d: %s".formatted(node, group, commit, status));
      }
    }
  }

  /** Returns the voters according to the group's leader, or an empty list if there is no leader. */
  private List<Integer> voters(int group) {
    CoreStatus leader = world.leaderStatus(group);
    return leader == null ? List.of() : List.copyOf(leader.membership().voters());
  }

  boolean allGroupsHaveLeaders() {
    return world.groups().stream().allMatch(group -> world.leader(group) != null);
  }

  /** Returns the sum of all groups' highest terms, which is constant in a stable cluster. */
  long termSum() {
    long sum = 0;
    for (int group : world.groups()) {
      long newest = 0;
      for (int node : world.hostsOf(group)) {
        CoreStatus status = world.host(node).status(group);
        newest = Math.max(newest, status == null ? 0 : status.term());
      }
      sum += newest;
    }
    return sum;
  }

  /** Returns whether all voters of each group have applied the log up to the same position. */
  boolean hasEqualPositions() {
    return world.groups().stream()
        .allMatch(group ->
            voters(group).stream().map(node -> machine(node, group).applied()).distinct().count()
                == 1);
  }

  /** Checks that all voters of a group have the same applied position and the same state. */
  void checkEqualStates() {
    for (int group : world.groups()) {
      List<Integer> voters = voters(group);
      if (voters.isEmpty()) {
        throw new Violation("everything recovers in time", "g" + group + " lost its leader again");
      }
      StateMachine first = machine(voters.getFirst(), group);
      for (int node : voters) {
        StateMachine machine = machine(node, group);
        if (!machine.applied().equals(first.applied())
            || machine.stateHash() != first.stateHash()) {
          throw new Violation(
              "equal states at the end",
              "g%d: n%d is at %s, n%d at %s"
                  .formatted(group, voters.getFirst(), first.applied(), node, machine.applied()));
        }
      }
    }
  }

  private StateMachine machine(int node, int group) {
    StateMachine machine = world.host(node).stateMachine(group);
    if (machine == null) {
      throw new Violation("everything recovers in time", "n" + node + " is down again");
    }
    return machine;
  }
}
