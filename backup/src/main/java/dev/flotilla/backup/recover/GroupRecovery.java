package dev.flotilla.backup.recover;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.planner.NodeChoice;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Plans the recovery of a Raft group that has permanently lost its quorum. The plan replays the
 * newest surviving log, and bootstraps the group again from the resulting state. The metadata group
 * ({@code meta}) must be available, or be recovered first.
 *
 * @param archive the backup archive as an additional source of logs, or null to use none
 */
public record GroupRecovery(
    RecoveryPorts ports,
    @Nullable ArchivedLog archive,
    Workspace workspace,
    ProgressMeter progress) {

  /**
   * Reads and replays the surviving data, without changing the cluster.
   *
   * @throws RecoveryRefused if the group has not lost its majority, or more data would be lost than
   *     the request accepts
   */
  public RecoveryPlan plan(RecoveryRequest request) throws IOException {
    ClusterSurvey survey = ClusterSurvey.take(ports, request.lost());
    boolean isMeta = request.group().equals(GroupView.META);
    if (!isMeta) {
      requireMeta(survey, request);
      survey = survey.with(ports.readMeta(), request.lost());
    }
    GroupSpec group = survey.group(request.group());
    GroupStanding standing = GroupStanding.of(survey, group.getId());
    if (standing.leader().isPresent()) {
      Optional<RecoveryPlan> other = isMeta ? ForgottenMoves.find(ports) : Optional.empty();
      if (other.isPresent()) {
        return other.get();
      }
      if (isRecovered(survey, group, standing, request)) {
        return new Recovered(survey, group);
      }
    }
    standing.requireLost(survey);
    if (archive != null) {
      String cluster = survey.reports().nodes().firstEntry().getValue().getCluster();
      archive.requireOf(cluster, survey.state(), workspace);
      if (!isMeta) {
        archive.requireKnownTo(ports);
      }
    }
    Remains remains = new Remains(ports, survey, archive, workspace, progress);
    try {
      return new NewHistory(survey, group, standing, remains, request);
    } catch (IOException | RuntimeException e) {
      remains.close();
      throw e;
    }
  }

  private static void requireMeta(ClusterSurvey survey, RecoveryRequest request) {
    if (!GroupStanding.of(survey, survey.group(GroupView.META).getId()).hasQuorum()) {
      survey.group(request.group());
      throw new RecoveryRefused(
          "meta has no majority either, and says which slots and members a group has.",
          "Start its nodes, or recover it first: flotilla recover meta"
              + (request.lost().isEmpty() ? "" : " --lost " + String.join(",", request.lost())));
    }
  }

  /**
   * Returns whether an earlier run completed the recovery, and was interrupted only after its last
   * change.
   */
  private static boolean isRecovered(
      ClusterSurvey survey, GroupSpec group, GroupStanding standing, RecoveryRequest request) {
    // A recovered log starts at a very high index, which is derived from the clock.
    boolean hasNewHistory =
        survey.replicas(group.getId()).values().stream()
            .anyMatch(replica -> replica.getFirstIndex() > Integer.MAX_VALUE);
    return hasNewHistory
        && request.lost().stream().map(survey::node).allMatch(ClusterSurvey::isRemoved)
        && standing.voters().stream().noneMatch(survey.lost()::contains);
  }

  private record Recovered(ClusterSurvey survey, GroupSpec group) implements RecoveryPlan {
    @Override
    public List<String> describe() {
      List<String> lines = new ArrayList<>();
      lines.add(group.getName() + " has a leader and no lost member. There is nothing to do.");
      lines.addAll(otherGroups(survey, group));
      return lines;
    }

    @Override
    public boolean isDone() {
      return true;
    }

    @Override
    public List<String> carryOut() {
      return describe();
    }
  }

  /** Describes how the loss of the nodes affects the other groups. */
  private static List<String> otherGroups(ClusterSurvey survey, GroupSpec recovered) {
    List<String> lost = new ArrayList<>();
    List<String> reduced = new ArrayList<>();
    for (int group : survey.state().groups().keySet()) {
      GroupStanding standing = GroupStanding.of(survey, group);
      if (group != recovered.getId()
          && (standing.voters().stream().anyMatch(survey.lost()::contains)
              || (!standing.hasQuorum() && standing.unexplained().isEmpty()))) {
        (standing.hasQuorum() ? reduced : lost).add(standing.name());
      }
    }
    List<String> lines = new ArrayList<>();
    if (!reduced.isEmpty()) {
      lines.add(
          "The lost members of %s are replaced by themselves, as far as there are nodes."
              .formatted(ClusterSurvey.and(reduced)));
    }
    lost.forEach(name ->
        lines.add(
            "%s has no majority either. It needs: flotilla recover %s".formatted(name, name)));
    return lines;
  }

  /**
   * Chooses the recovered group's voters: the nodes that the operator named, or else the surviving
   * voters plus a replacement for each lost one.
   */
  private static List<Integer> founders(
      ClusterSurvey survey, GroupStanding standing, List<String> named, long bytes) {
    SortedSet<Integer> founders = new TreeSet<>();
    for (String name : named) {
      NodeSpec node = survey.node(name);
      if (!survey.reports().answers(node.getId())) {
        throw new RecoveryRefused(
            name + " does not answer, so it cannot found " + standing.name() + ".", "");
      }
      founders.add(node.getId());
    }
    if (named.isEmpty()) {
      standing.voters().stream()
          .filter(survey.reports()::answers)
          .limit(standing.size())
          .forEach(founders::add);
      NodeChoice choice = new NodeChoice(survey.state(), survey.reports());
      for (int missing = standing.size() - founders.size(); missing > 0; missing--) {
        choice.next(founders, bytes).ifPresent(node -> founders.add(node.getId()));
      }
    }
    if (founders.isEmpty()) {
      throw new RecoveryRefused(
          "No node has room for " + standing.name() + ".", "Name its new members with --nodes.");
    }
    return List.copyOf(founders);
  }

  private final class NewHistory implements RecoveryPlan {
    private final ClusterSurvey survey;
    private final GroupSpec group;
    private final GroupStanding standing;
    private final Remains remains;
    private final RecoveryRequest request;

    /** The surviving logs, newest first. */
    private final List<LogSource> logs;

    private final long stateMillis;
    private final FirstState state;
    private final List<Integer> founders;
    private final List<String> description = new ArrayList<>();

    NewHistory(
        ClusterSurvey survey,
        GroupSpec group,
        GroupStanding standing,
        Remains remains,
        RecoveryRequest request)
        throws IOException {
      this.survey = survey;
      this.group = group;
      this.standing = standing;
      this.remains = remains;
      this.request = request;
      logs = remains.logs(group.getId());
      Replay own = logs.isEmpty() ? null : remains.replayNewest(group, logs);
      stateMillis = own == null ? 0 : own.machine().clockMillis();
      long bytes = own == null ? 0 : own.machine().size().bytes();
      founders = founders(survey, standing, request.founders(), bytes);
      if (group.getKind() == GroupKind.GROUP_KIND_KV) {
        state = KvFirstState.of(survey, group, own, remains, request.acceptEmpty(), progress);
      } else if (group.getName().equals(GroupView.META)) {
        state = MetaFirstState.of(ports, survey, group, own, remains, request.acceptOpen());
      } else {
        state = KeyspaceFirstState.of(group, own, request.acceptEmpty());
      }
      describeSource();
      description.addAll(state.notes());
      describeNodes();
    }

    private void describeSource() {
      description.add(
          "%s has lost its majority. Its voters were %s."
              .formatted(group.getName(), survey.names(standing.voters())));
      if (logs.isEmpty()) {
        description.add("Nothing is left of its log.");
        return;
      }
      LogSource newest = logs.getFirst();
      long uncommitted = newest.end().getIndex() - newest.committed().getIndex();
      description.add(
          "The newest log is %s, up to entry %d of term %d."
              .formatted(newest.description(), newest.end().getIndex(), newest.end().getTerm()));
      if (uncommitted > 0) {
        description.add(
            "All of it is applied, also the last %s not known to be committed."
                .formatted(
                    uncommitted == 1 ? "entry, which is" : uncommitted + " entries, which are"));
      }
      description.add(
          "Its last write is of %s. %s"
              .formatted(
                  Instant.ofEpochMilli(stateMillis),
                  standing.hasEveryWrite()
                      ? "No acknowledged write is lost, because half of the voters are left."
                      : "Any later write is LOST, even if it was acknowledged."));
    }

    private void describeNodes() {
      description.add(
          "%s is founded again on %s. Revisions jump ahead, and watchers start over."
              .formatted(group.getName(), survey.names(founders)));
      List<Integer> removed =
          survey.state().nodes().values().stream()
              .filter(
                  node -> survey.lost().contains(node.getId()) && !ClusterSurvey.isRemoved(node))
              .map(NodeSpec::getId)
              .toList();
      if (!removed.isEmpty()) {
        description.add(
            "The cluster removes %s. You promise not to start a removed node with its data."
                .formatted(survey.names(removed)));
      }
      if (survey.state().level() < Levels.V0_3) {
        // The upgrade cannot be finalized first, because finalizing needs every member.
        description.add("The upgrade is not finalized. Afterwards no node may go back to 0.2.");
      }
      description.addAll(otherGroups(survey, group));
    }

    @Override
    public List<String> describe() {
      return description;
    }

    @Override
    public List<String> carryOut() throws IOException {
      Refounding steps = new Refounding(ports, survey, group, founders, workspace, progress);
      AppliedPosition origin = steps.origin(state, logs, stateMillis, request.minFloor());
      String source = logs.isEmpty() ? "nothing" : logs.getFirst().description();
      List<String> kept = steps.run(state, origin, source, remains.replicas(group.getId()));

      List<String> lines = new ArrayList<>();
      lines.add("%s serves again on %s.".formatted(group.getName(), survey.names(founders)));
      if (!kept.isEmpty()) {
        lines.add("The old data stays in " + ClusterSurvey.and(kept) + " until you delete it.");
      }
      if (founders.size() < standing.size()) {
        lines.add(
            "It has %d of its %d voters. Start more nodes, and add each: flotilla members add %s NODE"
                .formatted(founders.size(), standing.size(), group.getName()));
      }
      lines.addAll(otherGroups(survey, group));
      return lines;
    }

    @Override
    public void close() {
      remains.close();
    }
  }
}
