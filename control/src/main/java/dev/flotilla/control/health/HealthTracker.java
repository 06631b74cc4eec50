package dev.flotilla.control.health;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.PeerProgress;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Classifies nodes as suspect, dead or degraded (persistently slow) from their status responses
 * over time. The driver stores each classification in the metadata group as a {@link HealthMark}.
 */
final class HealthTracker {
  /** Keeps one write to the metadata group within the transaction size limits. */
  private static final int MAX_MARKS_PER_WRITE = 50;

  private final SortedMap<Integer, NodeHistory> nodes = new TreeMap<>();
  private NodeReports reports = new NodeReports(new TreeMap<>());
  private Scores scores = new Scores(reports);

  /** How long this tracker has been running, excluding stalls. */
  private long runNanos;

  private long lastCallNanos;
  private long assessedNanos;

  HealthTracker(long nowNanos) {
    lastCallNanos = nowNanos;
  }

  /**
   * Advances the tracker's clock. The step is capped because a stalled driver polls no nodes, so
   * the stall must not count against them.
   */
  private void advanceClock(long nowNanos, HealthSettings settings) {
    runNanos += Math.min(nowNanos - lastCallNanos, settings.intervalNanos() * 3 / 2);
    lastCallNanos = nowNanos;
  }

  void onStatus(NodeStatus status, long nowNanos, HealthSettings settings) {
    advanceClock(nowNanos, settings);
    history(status.getNode(), settings).onStatus(status, runNanos, settings);
  }

  private NodeHistory history(int node, HealthSettings settings) {
    return nodes.computeIfAbsent(node, _ -> new NodeHistory(runNanos, settings));
  }

  /** Updates the liveness and score of every node. Must be called once per polling interval. */
  void assess(ClusterState state, long nowNanos, HealthSettings settings) {
    advanceClock(nowNanos, settings);
    Set<Integer> known = state.addresses().keySet();
    nodes.keySet().retainAll(known);
    SortedMap<Integer, NodeStatus> alive = new TreeMap<>();
    for (int node : known) {
      NodeHistory history = history(node, settings);
      history.updateSuspicion(runNanos, settings);
      history.report().ifPresent(status -> alive.put(node, status));
    }
    reports = new NodeReports(alive);
    scores = new Scores(reports);
    Set<Integer> reachedByLeaders = reachedByLeaders(settings);
    nodes.forEach((node, history) -> {
      boolean reachable = reachedByLeaders.contains(node) || scores.isReachableByPeers(node);
      history.advance(runNanos - assessedNanos, scores.of(node), reachable, settings);
    });
    assessedNanos = runNanos;
  }

  private Set<Integer> reachedByLeaders(HealthSettings settings) {
    long recentMillis = TimeUnit.NANOSECONDS.toMillis(settings.heartbeatTimeoutNanos());
    Set<Integer> reachable = new TreeSet<>();
    for (NodeStatus status : reports.nodes().values()) {
      for (ReplicaStatus replica : status.getReplicasList()) {
        for (PeerProgress peer : replica.getPeersList()) {
          if (peer.getSinceContactMillis() < recentMillis) {
            reachable.add(peer.getNode());
          }
        }
      }
    }
    return reachable;
  }

  /** Returns the latest report of each live node. */
  NodeReports reports() {
    return reports;
  }

  /** A node counts as degraded only after the metadata group has stored that classification. */
  HealthView view(ClusterState state, HealthSettings settings) {
    SortedMap<Integer, NodeHealth> view = new TreeMap<>();
    nodes.forEach((node, history) -> {
      HealthMark mark = markOf(node, state);
      view.put(
          node,
          reports.hasResponded(node)
              ? new NodeHealth(Liveness.LIVENESS_ALIVE, scores.of(node), mark)
              : new NodeHealth(
                  livenessOfUnresponsive(history, mark, settings), Score.UNRESPONSIVE, mark));
    });
    return new HealthView(view);
  }

  /**
   * Classifies a node that does not respond to the driver. It is suspect until other nodes, too,
   * have been unable to reach it for the configured time, and then dead. A dead node becomes
   * suspect again once it is confirmed reachable.
   */
  private Liveness livenessOfUnresponsive(
      NodeHistory history, HealthMark mark, HealthSettings settings) {
    boolean staysDead =
        mark.getLiveness() == Liveness.LIVENESS_DEAD
            && history.isSuspect()
            && !history.isConfirmedReachable(settings);
    return staysDead || history.isDead(settings)
        ? Liveness.LIVENESS_DEAD
        : Liveness.LIVENESS_SUSPECT;
  }

  /** Returns the update of the health marks. */
  StateChange healthMarkChange(ClusterState state, long wallMillis, HealthSettings settings) {
    StateChange change = new StateChange(state);
    Set<Integer> degraded = selectDegraded(state, settings);
    SortedMap<Integer, HealthMark> desired = new TreeMap<>();
    state
        .healthMarks()
        .keySet()
        .forEach(node -> desired.put(node, HealthMark.getDefaultInstance()));
    view(state, settings)
        .nodes()
        .forEach((node, health) -> {
          HealthMark.Builder mark = health.storedHealth().toBuilder();
          if (health.isAlive()) {
            markAlive(mark, wallMillis, settings);
          } else if (history(node, settings).isSuspect()) {
            mark.setLiveness(health.liveness()).clearBackSinceMillis();
            if (mark.getSilentSinceMillis() == 0) {
              mark.setSilentSinceMillis(wallMillis);
            }
          }
          if (!degraded.contains(node)) {
            mark.clearDegradedSinceMillis().clearSymptom().clearReason();
          } else if (!health.isDegraded()) {
            mark.setDegradedSinceMillis(Math.max(1, wallMillis))
                .setSymptom(health.score().symptom())
                .setReason(health.score().reason());
          }
          desired.put(node, mark.build());
        });
    desired.entrySet().stream()
        .filter(each -> !each.getValue().equals(markOf(each.getKey(), state)))
        .limit(MAX_MARKS_PER_WRITE)
        .forEach(each -> {
          if (each.getValue().equals(HealthMark.getDefaultInstance())) {
            change.delete(StateKeys.HEALTH + each.getKey());
          } else {
            change.put(StateKeys.HEALTH + each.getKey(), each.getValue());
          }
        });
    // The change fails if a mark has been written in the meantime. Otherwise a deposed driver and
    // its successor could each mark a different voter of one group as degraded, and together exceed
    // the minority that selectDegraded allows.
    return change.requireNoWrites(StateKeys.HEALTH);
  }

  /**
   * Marks a node as alive. The time at which it became reachable again is kept for the period
   * {@code rejoinRetention}, so that the node is not made a leader right after it has come back.
   * Keeping the time only in memory would not suffice: when a data centre comes back, the metadata
   * group often changes its leader, which starts a new tracker.
   */
  private static void markAlive(HealthMark.Builder mark, long wallMillis, HealthSettings settings) {
    if (mark.getSilentSinceMillis() != 0) {
      mark.setBackSinceMillis(wallMillis);
    }
    if (Math.abs(wallMillis - mark.getBackSinceMillis()) >= settings.rejoinRetention().toMillis()) {
      mark.clearBackSinceMillis();
    }
    mark.clearLiveness().clearSilentSinceMillis();
  }

  /** Returns the most urgent nodes to degrade, up to a minority of each group's voters. */
  private Set<Integer> selectDegraded(ClusterState state, HealthSettings settings) {
    List<Integer> candidates = new ArrayList<>();
    nodes.forEach((node, history) -> {
      boolean isCandidate =
          isMarkedDegraded(node, state)
              ? !history.hasRecovered(settings)
              : history.shouldDegrade(settings)
                  && reports.hasResponded(node)
                  && scores.of(node).isBad();
      if (isCandidate) {
        candidates.add(node);
      }
    });
    candidates.sort(
        Comparator.comparingInt((Integer node) -> urgency(node, settings))
            .thenComparing(node -> !isMarkedDegraded(node, state))
            .thenComparingInt(node -> scores.of(node).value()));
    Set<Integer> degraded = new TreeSet<>();
    for (int node : candidates) {
      degraded.add(node);
      if (!isMinorityOfEachGroup(degraded, state)) {
        degraded.remove(node);
      }
    }
    return degraded;
  }

  /**
   * Returns the node's priority for being degraded, where lower is more urgent. A node that no
   * balancer can reach comes first, and a degraded node that scores well again, but not yet for
   * long enough, comes last.
   */
  private int urgency(int node, HealthSettings settings) {
    Score score = scores.of(node);
    if (score.symptom() == Symptom.SYMPTOM_NO_BALANCER) {
      return 0;
    }
    return history(node, settings).wasRecentlyUnhealthy() ? 1 : 2;
  }

  /**
   * Returns whether the degraded nodes are a minority of every group's voters. A group of one or
   * two voters has no minority, but may still have one degraded voter.
   */
  private static boolean isMinorityOfEachGroup(Set<Integer> degraded, ClusterState state) {
    for (int group : state.groups().keySet()) {
      List<Member> voters = state.members(group).stream().filter(Member::getVoter).toList();
      long degradedVoters =
          voters.stream().filter(voter -> degraded.contains(voter.getNode())).count();
      if (degradedVoters > Math.max(1, (voters.size() - 1) / 2)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isMarkedDegraded(int node, ClusterState state) {
    return markOf(node, state).getDegradedSinceMillis() != 0;
  }

  private static HealthMark markOf(int node, ClusterState state) {
    return state.healthMarks().getOrDefault(node, HealthMark.getDefaultInstance());
  }
}
