package dev.flotilla.simulation.faults;

import dev.flotilla.proto.admin.v1.AddMember;
import dev.flotilla.proto.admin.v1.ChangeMembersProgress;
import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.admin.v1.ChangeStage;
import dev.flotilla.proto.admin.v1.RemoveMember;
import dev.flotilla.proto.admin.v1.ReplaceMember;
import dev.flotilla.raft.core.CoreStatus;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.World;
import java.util.List;

/**
 * Simulates an operator's manual Raft membership changes. A group keeps at least three voters, and
 * at most as many as there are nodes. The {@link World} is the simulated cluster. It keeps a trace
 * of the run's events, and counts the situations that the run has reached (coverage marks).
 */
record MemberChanges(World world) {
  private static final int MIN_VOTERS = 3;
  private static final int TIMEOUT_MILLIS = 4_000;
  private static final long RESTART_NANOS = 20_000_000L;

  void requestChange(Fault fault) {
    Host leader = world.leader(fault.group());
    CoreStatus status = world.leaderStatus(fault.group());
    if (leader == null || status == null) {
      return;
    }
    Membership membership = status.membership();
    List<Integer> voters = List.copyOf(membership.voters());
    List<Integer> nonMembers =
        world.hosts().stream().map(Host::id).filter(node -> !membership.contains(node)).toList();
    // The fault's amount encodes the change (0 removes, 1 replaces, 2 adds) and selects the nodes.
    int kind = fault.amount() % 3;
    int selector = fault.amount() / 3;
    ChangeMembersRequest.Builder request =
        ChangeMembersRequest.newBuilder().setGroup(fault.group()).setTimeoutMillis(TIMEOUT_MILLIS);
    if (kind == 0 && voters.size() > MIN_VOTERS) {
      request.setRemove(RemoveMember.newBuilder().setNode(voters.get(selector % voters.size())));
    } else if (nonMembers.isEmpty()) {
      return;
    } else {
      int newcomer = nonMembers.get(selector % nonMembers.size());
      ensureReplica(newcomer, fault.group());
      AddMember add =
          AddMember.newBuilder().setNode(newcomer).setAddress(Topology.address(newcomer)).build();
      if (kind == 1) {
        request.setReplace(
            ReplaceMember.newBuilder()
                .setNode(voters.get(selector % voters.size()))
                .setReplacement(add));
      } else {
        request.setAdd(add);
      }
    }
    leader.runtime().changeMembers(request.build(), this::onProgress);
  }

  /** Restarts the node with a replica of the group, if it has none. */
  private void ensureReplica(int node, int group) {
    if (!world.hostsOf(group).contains(node)) {
      world.addReplica(node, group);
      Host host = world.host(node);
      if (host.isUp()) {
        host.kill();
        world.timeline().after(RESTART_NANOS, host::start);
      }
    }
  }

  private void onProgress(ChangeMembersProgress progress) {
    world.trace().event(0, progress.getStage().name(), progress.getMatchIndex(), 0, 0);
    if (progress.getStage() == ChangeStage.CHANGE_STAGE_DONE) {
      world.coverage().hit(CoverageMark.MEMBERS_CHANGED);
    } else if (progress.getStage() == ChangeStage.CHANGE_STAGE_NOT_APPLIED) {
      world.coverage().hit(CoverageMark.CHANGE_OF_MEMBERS_REFUSED);
    }
  }
}
