package dev.flotilla.control.operations;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.planner.PlacementSettings;
import dev.flotilla.control.planner.SiteRule;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.Role;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.GroupState;
import dev.flotilla.proto.control.v1.NodeSpec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Determines which groups would lose their quorum if a site failed, and which could lose
 * acknowledged writes because that site holds a majority of their voters. Performs no I/O.
 */
final class SiteLossAnalysis {
  /**
   * The voters of one group, as node ids.
   *
   * @param working the voters that currently count towards a majority
   * @param campaigning the working voters that are candidates, and so have no contact with a leader
   * @param leader the leader, or 0 if there is none
   */
  private record Voters(
      String group,
      List<Integer> all,
      Set<Integer> working,
      Set<Integer> campaigning,
      int leader) {}

  private final ClusterState state;
  private final NodeReports reports;
  private final List<String> configuredSites;
  private final List<Voters> groups = new ArrayList<>();

  private SiteLossAnalysis(ClusterState state, NodeReports reports, List<String> configuredSites) {
    this.state = state;
    this.reports = reports;
    this.configuredSites = configuredSites;
  }

  /**
   * Returns the sites in the order of the {@code sites} setting, followed by any other zones. The
   * list is empty if that setting is unset.
   */
  static List<Site> of(ClusterState state, NodeReports reports) {
    List<String> configuredSites = PlacementSettings.of(state.placement()).sites();
    return configuredSites.isEmpty()
        ? List.of()
        : new SiteLossAnalysis(state, reports, configuredSites).sites();
  }

  private List<Site> sites() {
    findVoters();
    Map<String, List<Integer>> nodes = new LinkedHashMap<>();
    configuredSites.forEach(site -> nodes.put(site, new ArrayList<>()));
    for (int node : state.addresses().keySet()) {
      nodes.computeIfAbsent(zoneOf(node), _ -> new ArrayList<>()).add(node);
    }
    return nodes.entrySet().stream().map(site -> site(site.getKey(), site.getValue())).toList();
  }

  private void findVoters() {
    Map<Integer, Set<Integer>> working = new TreeMap<>();
    Map<Integer, Set<Integer>> campaigning = new TreeMap<>();
    Map<Integer, ReplicaStatus> leaders = new TreeMap<>();
    reports
        .nodes()
        .forEach((node, status) -> {
          for (ReplicaStatus replica : status.getReplicasList()) {
            Role role = replica.getRole();
            if (role == Role.ROLE_LEADER
                || role == Role.ROLE_FOLLOWER
                || role == Role.ROLE_CANDIDATE) {
              working.computeIfAbsent(replica.getGroup(), _ -> new TreeSet<>()).add(node);
            }
            if (role == Role.ROLE_CANDIDATE) {
              campaigning.computeIfAbsent(replica.getGroup(), _ -> new TreeSet<>()).add(node);
            }
            if (role == Role.ROLE_LEADER) {
              leaders.merge(
                  replica.getGroup(), replica, (a, b) -> a.getTerm() > b.getTerm() ? a : b);
            }
          }
        });
    for (int group : state.groups().keySet()) {
      GroupSpec spec = state.groupSpecs().getOrDefault(group, GroupSpec.getDefaultInstance());
      if (spec.getState() != GroupState.GROUP_STATE_FOUNDING) {
        ReplicaStatus leader = leaders.getOrDefault(group, ReplicaStatus.getDefaultInstance());
        // Prefer the leader's settled membership, because it learns of a change before meta does.
        List<Integer> all =
            leader.getMembershipSettled()
                ? leader.getVotersList()
                : state.members(group).stream()
                    .filter(Member::getVoter)
                    .map(Member::getNode)
                    .toList();
        groups.add(
            new Voters(
                Names.ofGroup(state, group),
                all,
                working.getOrDefault(group, Set.of()),
                campaigning.getOrDefault(group, Set.of()),
                leader.getLeader()));
      }
    }
  }

  private Site site(String name, List<Integer> nodes) {
    SiteRule rule = new SiteRule(configuredSites);
    List<String> stopped = new ArrayList<>();
    List<String> majorities = new ArrayList<>();
    for (Voters voters : groups) {
      // A voter that campaigns although the group has a leader is cut off from that leader. If the
      // leader survives the site's loss, such a voter does not help it to reach a majority.
      boolean leaderSurvives = voters.leader != 0 && !nodes.contains(voters.leader);
      long survivors =
          voters.all.stream()
              .filter(node -> voters.working.contains(node) && !zoneOf(node).equals(name))
              .filter(node -> !leaderSurvives || !voters.campaigning.contains(node))
              .count();
      if (2 * survivors <= voters.all.size()) {
        stopped.add(voters.group);
      }
      if (rule.majoritySite(voters.all.stream().map(this::zoneOf).toList())
          .equals(Optional.of(name))) {
        majorities.add(voters.group);
      }
    }
    return new Site(
        name,
        configuredSites.contains(name),
        nodes.stream().map(node -> Names.ofNode(state, node)).toList(),
        (int) nodes.stream().filter(reports::hasResponded).count(),
        (int) groups.stream().filter(voters -> nodes.contains(voters.leader)).count(),
        stopped.isEmpty(),
        stopped,
        majorities);
  }

  private String zoneOf(int node) {
    return state.nodes().getOrDefault(node, NodeSpec.getDefaultInstance()).getZone();
  }
}
