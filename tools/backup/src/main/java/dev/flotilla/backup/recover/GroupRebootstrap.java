package dev.flotilla.backup.recover;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.backup.restore.CounterFloor;
import dev.flotilla.backup.seed.SeedDistributor;
import dev.flotilla.backup.seed.SeedFiles;
import dev.flotilla.backup.seed.SeedNode;
import dev.flotilla.backup.seed.SeedNodeException;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.GroupLayout;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Executes the steps of a recovery from quorum loss that change the cluster. Sends a seed to the
 * new voters, fences the old members in {@code meta}, stops the surviving replicas, and bootstraps
 * the group from the seed.
 */
record GroupRebootstrap(
    RecoveryPorts ports,
    ClusterSurvey survey,
    GroupSpec group,
    List<Integer> initialVoters,
    Workspace workspace,
    ProgressMeter progress) {
  private static final String RETRY_ADVICE = "Repeat the command.";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final int MAX_ATTEMPTS = 50;
  private static final int MAX_LEADER_POLLS = 1_200;

  /**
   * Returns the position at which the new log begins, above every known term and counter (log
   * index, revision or epoch).
   *
   * @param stateMillis the timestamp of the recovered state
   * @param minFloor a lower bound for the index
   */
  AppliedPosition origin(
      InitialState state, List<LogSource> logs, long stateMillis, long minFloor) {
    Members recorded = membersIn(survey.state());
    long highest = Math.max(state.highestCounter(), recorded.getIndex());
    long term = recorded.getTerm();
    for (LogSource log : logs) {
      highest = Math.max(highest, log.end().getIndex());
      term = Math.max(term, log.end().getTerm());
    }
    for (ReplicaStatus replica : survey.replicas(group.getId()).values()) {
      term = Math.max(term, replica.getTerm());
    }
    // The floor, at which counters resume, must also exceed the unknown counters of lost writes. It
    // is normally the current time in microseconds: a counter that starts below that time grows by
    // less than a million per second, and so never catches up.
    long floor = CounterFloor.of(highest, stateMillis * 1_000, ports.nowMicros());
    return CounterFloor.origin(Math.max(floor, minFloor), term);
  }

  private Members membersIn(ClusterState state) {
    return state
        .groups()
        .getOrDefault(group.getId(), GroupLayout.getDefaultInstance())
        .getMembers();
  }

  /**
   * Runs all steps.
   *
   * @param source a description of where the state comes from, for operators
   * @param replicas the survivors' copies that the state was chosen from, by node id
   * @return the directories in which the survivors keep their old replicas
   */
  List<String> run(
      InitialState state, AppliedPosition origin, String source, Map<Integer, ReplicaCopy> replicas)
      throws IOException {
    SeedFiles files = build(state, origin, source);
    SortedMap<Integer, SeedNode> nodes = new TreeMap<>();
    initialVoters.forEach(id -> nodes.put(id, ports.seedNode(survey.name(id), survey.address(id))));
    SeedDistributor distributor = new SeedDistributor(nodes);
    progress.begin(
        "sending %s to %s".formatted(group.getName(), survey.names(initialVoters)), files.bytes());
    try {
      distributor.stage(files, progress);
      progress.begin("stopping the survivors", 0);
      requireStillLost();
      if (!isMeta()) {
        fence();
      }
    } catch (IOException | RecoveryRefused e) {
      // Discard the seed, which is as large as the group, because the command may never be retried.
      DiskFiles.cleanUpAfterFailure(e, () -> distributor.discard(files.seed()));
      throw e;
    }
    List<String> kept = new ArrayList<>();
    for (Map.Entry<Integer, ReplicaCopy> replica : replicas.entrySet()) {
      ReplicaCopy copy = ports.stopReplica(survey.address(replica.getKey()), replica.getValue());
      kept.add(copy.getFolder() + " on " + survey.name(replica.getKey()));
    }

    progress.begin("waiting for a leader of " + group.getName(), 0);
    bootstrap(distributor, files.seed());
    awaitLeader(origin);
    distributor.discard(files.seed());
    progress.end();
    return kept;
  }

  private boolean isMeta() {
    return group.getName().equals(GroupView.META);
  }

  private SeedFiles build(InitialState state, AppliedPosition origin, String source)
      throws IOException {
    String directory = workspace.createEmptyDirectory("seed");
    try (KvEngine empty = workspace.newEngine("built")) {
      state.build(origin, initialVoters, empty).checkpoint(directory);
    }
    Seed seed =
        Seed.newBuilder()
            .setGroup(group.getId())
            .setName(group.getName())
            .setKind(group.getKind())
            .setIndex(origin.index())
            .setTerm(origin.term())
            .addAllVoters(initialVoters)
            .setSource(source)
            .build();
    return SeedFiles.of(seed, workspace.disk(), directory);
  }

  /** Checks again, because the confirmation and the seed's transfer may have taken long. */
  private void requireStillLost() throws IOException {
    ClusterSurvey current = survey.refresh(ports);
    QuorumStatus.of(current, group.getId()).requireQuorumLost(current);
  }

  /** Marks the lost nodes as removed, and cancels the operations on the group's old members. */
  private void fence() throws IOException {
    int id = group.getId();
    ClusterState planned = survey.state();
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      ClusterState current = ports.readMeta();
      if (current.slots().epochOf(id) != planned.slots().epochOf(id)
          || !current.slots().ranges(id).equals(planned.slots().ranges(id))
          || !current.groups().containsKey(id)) {
        throw new RecoveryRefused(
            "The slots of %s have changed meanwhile. No replica was stopped."
                .formatted(group.getName()),
            RETRY_ADVICE);
      }
      if (ports.commit(MetaChanges.fence(current, id, survey.lost()))) {
        return;
      }
    }
    throw new RecoveryRefused("meta changes too often. No replica was stopped.", RETRY_ADVICE);
  }

  /**
   * Bootstraps the group, with retries. A surviving node replaces its stopped replica with an empty
   * one, and rejects the call until that is open.
   */
  private void bootstrap(SeedDistributor distributor, Seed seed) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        distributor.bootstrap(seed);
        return;
      } catch (SeedNodeException e) {
        if (attempt == MAX_ATTEMPTS) {
          throw e;
        }
        ports.pause(POLL_INTERVAL);
      }
    }
  }

  private boolean areVotersRecorded() throws IOException {
    return ports.readMeta().members(group.getId()).stream()
        .map(Member::getNode)
        .sorted()
        .toList()
        .equals(initialVoters);
  }

  /**
   * Waits until the group has a leader, and the metadata group lists the new members, because
   * clients look them up there.
   */
  private void awaitLeader(AppliedPosition origin) throws IOException {
    SortedMap<Integer, String> addresses = new TreeMap<>();
    initialVoters.forEach(node -> addresses.put(node, survey.address(node)));
    for (int poll = 0; poll < MAX_LEADER_POLLS; poll++) {
      // Also wait until the group has recorded each member's incarnation. Until then, an election
      // needs the votes of all members, so the group tolerates no failure.
      boolean isServing =
          new NodeReports(ports.statuses(addresses))
              .leaderOf(group.getId())
              .filter(leader -> leader.getAppliedIndex() > origin.index())
              .filter(ReplicaStatus::getMembershipSettled)
              .filter(leader ->
                  leader.getMembersList().stream().allMatch(it -> it.getIncarnation() != 0))
              .isPresent();
      if (isServing && (isMeta() || areVotersRecorded())) {
        return;
      }
      ports.pause(POLL_INTERVAL);
    }
    throw new RecoveryRefused(
        "%s is founded on %s, but does not serve yet."
            .formatted(group.getName(), survey.names(initialVoters)),
        "Its first election needs all of them. See flotilla status, and repeat the command.");
  }
}
