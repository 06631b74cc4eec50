package dev.flotilla.bench.server;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Adds and removes Flotilla groups through the balancer's admin HTTP API.
 *
 * @param balancer the balancer's address, as host:port
 */
public record GroupsApi(String balancer) {
  private static final String PATH = "/api/groups";

  /** The polling interval. Polls are costly, because each makes the balancer query every node. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /**
   * The progress of the most recent addition or removal.
   *
   * @param hasMoved whether all slots have been migrated; an empty group may still have to be
   *     removed
   * @param secondsLeft the cluster's estimate of the remaining time, or 0 if it has none
   */
  public record Progress(boolean done, boolean hasMoved, long secondsLeft) {}

  public void add(String name) throws IOException, InterruptedException {
    LocalHttp.call("POST", balancer, PATH, "{\"name\":\"" + name + "\"}");
  }

  public void remove(String name) throws IOException, InterruptedException {
    LocalHttp.call("DELETE", balancer, PATH + "/" + name, "");
  }

  /** Pauses the automatic rebalancing of replicas and leaders. */
  public void pausePlacement() throws IOException, InterruptedException {
    LocalHttp.call("POST", balancer, "/api/placement/pause", "");
  }

  public long keyCount(String name) throws IOException, InterruptedException {
    return overview()
        .path("groups")
        .valueStream()
        .filter(group -> group.path("name").asString().equals(name))
        .findFirst()
        .orElseThrow(() -> new IOException("there is no group " + name))
        .required("keys")
        .asLong();
  }

  /** Polls the progress until the condition holds, about four times per second like the CLI. */
  public void await(String description, Predicate<Progress> condition)
      throws IOException, InterruptedException {
    Await.until(
        description,
        () -> {
          Thread.sleep(POLL_INTERVAL);
          JsonNode progress = overview().required("progress");
          return condition.test(
              new Progress(
                  progress.required("done").asBoolean(),
                  progress.required("slotsLeft").asInt() == 0 && progress.path("moves").isEmpty(),
                  progress.path("secondsLeft").asLong(0)));
        });
  }

  private JsonNode overview() throws IOException, InterruptedException {
    return JsonMapper.shared().readTree(LocalHttp.call("GET", balancer, PATH, ""));
  }
}
