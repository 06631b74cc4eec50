package dev.flotilla.backup.recover;

import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.control.v1.GroupSpec;
import dev.flotilla.proto.recovery.v1.ReplicaCopy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds and replays the logs from which groups that have lost their quorum can be recovered:
 * surviving replicas, the copies of old replicas that earlier recoveries left on the nodes, and the
 * backup archive. A replica is read from a temporary copy on its node. Closing this object closes
 * the replays and deletes the temporary copies.
 */
final class SurvivingLogs implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SurvivingLogs.class);

  private final RecoveryPorts ports;

  private final ClusterSurvey survey;

  private final @Nullable ArchivedLog archive;

  private final Workspace workspace;

  private final ProgressMeter progress;

  /** The temporary replica copies, by group id and then by node id. */
  private final SortedMap<Integer, SortedMap<Integer, ReplicaCopy>> copies = new TreeMap<>();

  private final SortedMap<Integer, Replay> replays = new TreeMap<>();

  SurvivingLogs(
      RecoveryPorts ports,
      ClusterSurvey survey,
      @Nullable ArchivedLog archive,
      Workspace workspace,
      ProgressMeter progress) {
    this.ports = ports;
    this.survey = survey;
    this.archive = archive;
    this.workspace = workspace;
    this.progress = progress;
  }

  /**
   * Copies the group's initialized replicas, once, and returns the copies by node id. If the group
   * has a leader, only the leader's state is copied.
   */
  SortedMap<Integer, ReplicaCopy> replicas(int group) throws IOException {
    SortedMap<Integer, ReplicaCopy> groupCopies = copies.get(group);
    if (groupCopies == null) {
      groupCopies = new TreeMap<>();
      copies.put(group, groupCopies);
      Optional<Integer> leader = QuorumStatus.of(survey, group).leader();
      for (Map.Entry<Integer, ReplicaStatus> replica : survey.replicas(group).entrySet()) {
        int node = replica.getKey();
        ReplicaStatus status = replica.getValue();
        if (leader.orElse(node) == node
            && (status.getLastIndex() > 0 || status.getMembersCount() > 0)) {
          groupCopies.put(node, ports.copyReplica(survey.address(node), group, leader.isPresent()));
        }
      }
    }
    return groupCopies;
  }

  /** Returns the group's non-empty logs, newest first. */
  List<LogSource> logs(int group) throws IOException {
    List<LogSource> candidates = new ArrayList<>();
    replicas(group)
        .forEach((node, copy) ->
            candidates.add(logOf(node, copy, "the replica on " + survey.name(node))));
    survey
        .inspections()
        .forEach((node, inspection) ->
            inspection.getKeptList().stream()
                .filter(copy -> copy.getGroup() == group)
                .map(copy -> logOf(node, copy, copy.getFolder() + " on " + survey.name(node)))
                .forEach(candidates::add));
    if (archive != null) {
      archive.logOf(group).ifPresent(candidates::add);
    }
    candidates.removeIf(log -> log.end().getIndex() == 0);
    List<LogSource> ordered = new ArrayList<>();
    while (!candidates.isEmpty()) {
      ordered.add(LogSource.newest(candidates).orElseThrow());
      candidates.remove(ordered.getLast());
    }
    return ordered;
  }

  private LogSource logOf(int node, ReplicaCopy copy, String description) {
    return new SurvivorLog(
        description, copy, request -> ports.readCopy(survey.address(node), request));
  }

  /**
   * Replays the first of {@link #logs}. If that is the archive's log, the newest survivor's log
   * should be a prefix of it, and so cannot have a later timestamp. If it has one, the histories
   * have diverged, and the archive is rejected. {@code --generation} skips this comparison.
   */
  Replay replayNewest(GroupSpec group, List<LogSource> logs) throws IOException {
    if (archive == null
        || archive.isExplicitGeneration()
        || logs.size() == 1
        || logs.getFirst() instanceof SurvivorLog) {
      return replay(group, logs.getFirst());
    }
    LogSource survivor = logs.get(1);
    long survivorMillis = 0;
    try {
      survivorMillis = replay(group, survivor).machine().clockMillis();
    } catch (IOException e) {
      LOG.warn("{} is not compared with the archive: {}", survivor.description(), e.getMessage());
    }
    Replay archived = replay(group, logs.getFirst());
    if (survivorMillis > archived.machine().clockMillis()) {
      throw archive.divergedHistory("lacks a later write of " + survivor.description());
    }
    return archived;
  }

  /** Replays a log, after closing any earlier replay of the same group. */
  Replay replay(GroupSpec group, LogSource log) throws IOException {
    Optional.ofNullable(replays.remove(group.getId())).ifPresent(Replay::close);
    Replay replay = log.replay(group, workspace, progress);
    replays.put(group.getId(), replay);
    return replay;
  }

  @Override
  public void close() {
    replays.values().forEach(Replay::close);
    copies.values().forEach(byNode -> byNode.forEach(this::drop));
  }

  private void drop(int node, ReplicaCopy copy) {
    try {
      ports.dropCopy(survey.address(node), copy.getFolder());
    } catch (IOException e) {
      LOG.debug("{} deletes {} by itself: {}", survey.name(node), copy.getFolder(), e.getMessage());
    }
  }
}
