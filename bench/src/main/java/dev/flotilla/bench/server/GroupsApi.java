package dev.flotilla.bench.server;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Adds and removes groups of Flotilla, as an operator does.
 *
 * @param balancer host:port
 */
public record GroupsApi(String balancer) {
  private static final String PATH = "/api/groups";

  /** Each call asks every node for its status. */
  private static final Duration PAUSE = Duration.ofMillis(200);

  /**
   * How far the last change has come.
   *
   * @param hasMoved whether all slots have moved; an empty group may still have to be removed
   * @param secondsLeft as the cluster announces them; 0 if it does not
   */
  public record Progress(boolean done, boolean hasMoved, long secondsLeft) {}

  public void add(String name) throws IOException, InterruptedException {
    LocalHttp.call("POST", balancer, PATH, "{\"name\":\"" + name + "\"}");
  }

  public void remove(String name) throws IOException, InterruptedException {
    LocalHttp.call("DELETE", balancer, PATH + "/" + name, "");
  }

  /** Keeps the planner from moving replicas and leaders. */
  public void pausePlacement() throws IOException, InterruptedException {
    LocalHttp.call("POST", balancer, "/api/placement/pause", "");
  }

  public long keysOf(String name) throws IOException, InterruptedException {
    return overview()
        .path("groups")
        .valueStream()
        .filter(group -> group.path("name").asString().equals(name))
        .findFirst()
        .orElseThrow(() -> new IOException("there is no group " + name))
        .required("keys")
        .asLong();
  }

  /** Asks about four times a second, as the command line does. */
  public void await(String what, Predicate<Progress> condition)
      throws IOException, InterruptedException {
    Await.until(
        what,
        () -> {
          Thread.sleep(PAUSE);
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
