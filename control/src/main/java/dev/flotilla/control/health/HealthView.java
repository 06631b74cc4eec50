package dev.flotilla.control.health;

import dev.flotilla.control.NodeReports;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.health.v1.HealthMark;
import dev.flotilla.proto.health.v1.Liveness;
import dev.flotilla.proto.health.v1.Symptom;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The health of all nodes at one point in time, by node id. */
public record HealthView(SortedMap<Integer, NodeHealth> nodes) {

  public HealthView {
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  /** Returns the node's health. An unknown node is reported as suspect. */
  public NodeHealth of(int node) {
    return nodes.getOrDefault(node, NodeHealth.SUSPECT);
  }

  /**
   * Computes a view from a single status poll and the stored health marks, for processes that do
   * not run the failure detector themselves.
   */
  public static HealthView fromPoll(ClusterState state, NodeReports reports) {
    return fromPoll(state.addresses().keySet(), state.healthMarks(), reports);
  }

  /** Computes a view from a single poll alone, for when the cluster state cannot be read. */
  public static HealthView fromPoll(Collection<Integer> nodes, NodeReports reports) {
    return fromPoll(nodes, Map.of(), reports);
  }

  private static HealthView fromPoll(
      Collection<Integer> ids, Map<Integer, HealthMark> marks, NodeReports reports) {
    Scores scores = new Scores(reports);
    SortedMap<Integer, NodeHealth> nodes = new TreeMap<>();
    for (int node : ids) {
      HealthMark mark = marks.getOrDefault(node, HealthMark.getDefaultInstance());
      Score score = scores.of(node);
      Liveness liveness = Liveness.LIVENESS_ALIVE;
      if (score.symptom() == Symptom.SYMPTOM_SILENT) {
        boolean isDead = mark.getLiveness() == Liveness.LIVENESS_DEAD;
        liveness = isDead ? Liveness.LIVENESS_DEAD : Liveness.LIVENESS_SUSPECT;
      }
      nodes.put(node, new NodeHealth(liveness, score, mark));
    }
    return new HealthView(nodes);
  }
}
