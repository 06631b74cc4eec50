package dev.flotilla.balancer.compat;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Adds the fields of {@code GET /api/status} that describe the group of a single-group cluster. */
public final class SingleGroupStatus {
  private SingleGroupStatus() {}

  /** Copies the only data group's leader, size and members to the top level of the status. */
  public static void addTo(ObjectNode status, JsonNode group) {
    status.set("leader", group.path("leaderNode"));
    status.set("clusterSize", group.path("size"));
    status.set("nodes", group.path("members"));
  }
}
