package dev.flotilla.backup.recover;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.text.ShellWords;
import dev.flotilla.control.planner.NodeSelector;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.control.v1.NodeSpec;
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
 * must be available, or be recovered first.
 *
 * @param archive an additional source of logs, or null to use none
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
    ClusterSurvey survey = ClusterSurvey.collect(ports, request.lost());
    boolean isMeta = request.group().equals(GroupView.META);
    if (!isMeta) {
      requireMetaQuorum(survey, request);
      survey = survey.withState(ports.readMeta(), request.lost());
    }
    GroupSpec group = survey.group(request.group());
    QuorumStatus quorum = QuorumStatus.of(survey, group.getId());
    if (quorum.leader().isPresent()) {
      // A metadata group that has a leader may still need repair.
      Optional<RecoveryPlan> repair = isMeta ? LostMoveRepair.find(ports) : Optional.empty();
      if (repair.isPresent()) {
        return repair.get();
      }
      if (isRecovered(survey, group, quorum, request)) {
        return new AlreadyRecovered(survey, group);
      }
    }
    quorum.requireQuorumLost(survey);
    if (archive != null) {
      String cluster = survey.reports().nodes().firstEntry().getValue().getCluster();
      archive.requireSameCluster(cluster, survey.state(), workspace);
      if (!isMeta) {
        archive.requireNotAheadOfCluster(ports);
      }
    }
    SurvivingLogs survivingLogs = new SurvivingLogs(ports, survey, archive, workspace, progress);
    try {
      return new RebootstrapPlan(survey, group, quorum, survivingLogs, request);
    } catch (IOException | RuntimeException e) {
      survivingLogs.close();
      throw e;
    }
  }

  private static void requireMetaQuorum(ClusterSurvey survey, RecoveryRequest request) {
    if (!QuorumStatus.of(survey, survey.group(GroupView.META).getId()).hasQuorum()) {
      survey.group(request.group());
      throw new RecoveryRefused(
          "meta has no majority either, and says which slots and members a group has.",
          "Start its nodes, or recover it first: flotilla recover meta"
              + (request.lost().isEmpty()
                  ? ""
                  : " --lost " + ShellWords.quote(String.join(",", request.lost()))));
    }
  }

  /** Returns whether an earlier run was interrupted only after its last change. */
  private static boolean isRecovered(
      ClusterSurvey survey, GroupSpec group, QuorumStatus quorum, RecoveryRequest request) {
    // A recovered log starts at a very high index, which is derived from the clock.
    boolean hasNewHistory =
        survey.replicas(group.getId()).values().stream()
            .anyMatch(replica -> replica.getFirstIndex() > Integer.MAX_VALUE);
    return hasNewHistory
        && request.lost().stream().map(survey::node).allMatch(ClusterSurvey::isRemoved)
        && quorum.voters().stream().noneMatch(survey.lost()::contains);
  }

  private record AlreadyRecovered(ClusterSurvey survey, GroupSpec group) implements RecoveryPlan {
    @Override
    public List<String> describe() {
      List<String> lines = new ArrayList<>();
      lines.add(group.getName() + " has a leader and no lost member. There is nothing to do.");
      lines.addAll(describeOtherGroups(survey, group));
      return lines;
    }

    @Override
    public boolean isDone() {
      return true;
    }

    @Override
    public List<String> execute() {
      return describe();
    }
  }

  /** Describes how the loss of the nodes affects the other groups. */
  private static List<String> describeOtherGroups(ClusterSurvey survey, GroupSpec recovered) {
    List<String> lost = new ArrayList<>();
    List<String> reduced = new ArrayList<>();
    for (int group : survey.state().groups().keySet()) {
      QuorumStatus quorum = QuorumStatus.of(survey, group);
      if (group != recovered.getId()
          && (quorum.voters().stream().anyMatch(survey.lost()::contains)
              || (!quorum.hasQuorum() && quorum.unaccountedVoters().isEmpty()))) {
        (quorum.hasQuorum() ? reduced : lost).add(quorum.name());
      }
    }
    List<String> lines = new ArrayList<>();
    if (!reduced.isEmpty()) {
      lines.add(
          "The lost members of %s are replaced by themselves, as far as there are nodes."
              .formatted(ClusterSurvey.joinNames(reduced)));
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
  private static List<Integer> chooseVoters(
      ClusterSurvey survey, QuorumStatus quorum, List<String> named, long bytes) {
    SortedSet<Integer> initialVoters = new TreeSet<>();
    for (String name : named) {
      NodeSpec node = survey.node(name);
      if (!survey.reports().hasResponded(node.getId())) {
        throw new RecoveryRefused(
            name + " does not answer, so it cannot found " + quorum.name() + ".", "");
      }
      initialVoters.add(node.getId());
    }
    if (named.isEmpty()) {
      quorum.voters().stream()
          .filter(survey.reports()::hasResponded)
          .limit(quorum.finalVoterCount())
          .forEach(initialVoters::add);
      NodeSelector nodeSelector = new NodeSelector(survey.state(), survey.reports());
      for (int missing = quorum.finalVoterCount() - initialVoters.size(); missing > 0; missing--) {
        nodeSelector
            .selectNext(initialVoters, bytes)
            .ifPresent(node -> initialVoters.add(node.getId()));
      }
    }
    if (initialVoters.isEmpty()) {
      throw new RecoveryRefused(
          "No node has room for " + quorum.name() + ".", "Name its new members with --nodes.");
    }
    return List.copyOf(initialVoters);
  }

  private final class RebootstrapPlan implements RecoveryPlan {
    private final ClusterSurvey survey;
    private final GroupSpec group;
    private final QuorumStatus quorum;
    private final SurvivingLogs survivingLogs;
    private final RecoveryRequest request;

    /** The surviving logs, newest first. */
    private final List<LogSource> logs;

    /** The timestamp of the last replayed entry, or 0 if no log survives. */
    private final long stateMillis;

    private final InitialState state;
    private final List<Integer> initialVoters;
    private final List<String> description = new ArrayList<>();

    RebootstrapPlan(
        ClusterSurvey survey,
        GroupSpec group,
        QuorumStatus quorum,
        SurvivingLogs survivingLogs,
        RecoveryRequest request)
        throws IOException {
      this.survey = survey;
      this.group = group;
      this.quorum = quorum;
      this.survivingLogs = survivingLogs;
      this.request = request;
      logs = survivingLogs.logs(group.getId());
      Replay replayed = logs.isEmpty() ? null : survivingLogs.replayNewest(group, logs);
      stateMillis = replayed == null ? 0 : replayed.machine().clockMillis();
      long bytes = replayed == null ? 0 : replayed.machine().size().bytes();
      initialVoters = chooseVoters(survey, quorum, request.initialVoters(), bytes);
      if (group.getKind() == GroupKind.GROUP_KIND_KV) {
        state =
            KvInitialState.of(
                survey, group, replayed, survivingLogs, request.acceptEmpty(), progress);
      } else if (group.getName().equals(GroupView.META)) {
        state =
            MetaInitialState.of(
                ports, survey, group, replayed, survivingLogs, request.acceptOpenAccess());
      } else {
        state = KeyspaceInitialState.of(group, replayed, request.acceptEmpty());
      }
      describeSource();
      description.addAll(state.warnings());
      describeNodes();
    }

    private void describeSource() {
      description.add(
          "%s has lost its majority. Its voters were %s."
              .formatted(group.getName(), survey.names(quorum.voters())));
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
                  quorum.hasEveryWrite()
                      ? "No acknowledged write is lost, because half of the voters are left."
                      : "Any later write is LOST, even if it was acknowledged."));
    }

    private void describeNodes() {
      description.add(
          "%s is founded again on %s. Revisions jump ahead, and watchers start over."
              .formatted(group.getName(), survey.names(initialVoters)));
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
      description.addAll(describeOtherGroups(survey, group));
    }

    @Override
    public List<String> describe() {
      return description;
    }

    @Override
    public List<String> execute() throws IOException {
      GroupRebootstrap steps =
          new GroupRebootstrap(ports, survey, group, initialVoters, workspace, progress);
      AppliedPosition origin = steps.origin(state, logs, stateMillis, request.minStartIndex());
      String source = logs.isEmpty() ? "nothing" : logs.getFirst().description();
      List<String> kept = steps.run(state, origin, source, survivingLogs.replicas(group.getId()));

      List<String> lines = new ArrayList<>();
      lines.add("%s serves again on %s.".formatted(group.getName(), survey.names(initialVoters)));
      if (!kept.isEmpty()) {
        lines.add(
            "The old data stays in " + ClusterSurvey.joinNames(kept) + " until you delete it.");
      }
      if (initialVoters.size() < quorum.finalVoterCount()) {
        lines.add(
            "It has %d of its %d voters. Start more nodes, and add each: flotilla members add %s NODE"
                .formatted(initialVoters.size(), quorum.finalVoterCount(), group.getName()));
      }
      lines.addAll(describeOtherGroups(survey, group));
      return lines;
    }

    @Override
    public void close() {
      survivingLogs.close();
    }
  }
}
