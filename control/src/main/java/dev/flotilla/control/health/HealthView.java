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

/**
 * The health of all nodes at one moment.
 *
 * @param nodes by id
 */
public record HealthView(SortedMap<Integer, NodeHealth> nodes) {

  public HealthView {
    nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
  }

  /** A node that is not known is suspect. */
  public NodeHealth of(int node) {
    return nodes.getOrDefault(node, NodeHealth.SUSPECT);
  }

  /** For those who are not the driver: from one poll, and what the driver has recorded. */
  public static HealthView observed(ClusterState state, NodeReports reports) {
    return observed(state.addresses().keySet(), state.health(), reports);
  }

  /** The same for these nodes, while {@code meta} cannot be read. */
  public static HealthView observed(Collection<Integer> nodes, NodeReports reports) {
    return observed(nodes, Map.of(), reports);
  }

  private static HealthView observed(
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
