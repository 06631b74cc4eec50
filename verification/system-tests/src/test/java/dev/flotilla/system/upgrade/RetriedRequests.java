package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Sends every operation with a sequence number, over HTTP and through the client jars of two
 * releases. A retry must get the original response, whichever releases send, forward and execute
 * it.
 */
final class RetriedRequests {
  private final NumberedRequests http;
  private final Map<String, List<ClientApplication>> programs;
  private final List<String> stages = new ArrayList<>();
  private final Map<String, String> firstAnswers = new HashMap<>();

  /**
   * Creates the workload.
   *
   * @param direct one {@code EveryOperation} program per client jar, connected directly to the
   *     nodes
   * @param withToken the same programs, connected through the balancer
   */
  RetriedRequests(
      NumberedRequests http, List<ClientApplication> direct, List<ClientApplication> withToken) {
    this.http = http;
    programs = new HashMap<>(Map.of("direct", direct, "token", withToken));
  }

  void omitDirectPrograms() {
    programs.remove("direct");
  }

  /** Sends this stage's requests, then retries the requests of this and all earlier stages. */
  void beginAndRepeatAll(String stage) throws IOException, InterruptedException {
    stages.add(stage);
    for (Map.Entry<String, List<ClientApplication>> route : programs.entrySet()) {
      List<ClientApplication> jars = route.getValue();
      for (int first = 0; first < jars.size(); first++) {
        String name = route.getKey() + "-" + first + "-";
        assertThat(jars.get(first).ask("check " + name + stage + "/")).as(name).isEqualTo("ok");
        String answers = jars.get(first).ask("numbered " + name + stage + " first");
        assertThat(answers).as(name + stage).startsWith("ok ");
        firstAnswers.put(name + stage, answers);
        for (String earlier : stages) {
          for (ClientApplication jar : jars) {
            assertThat(jar.ask("numbered " + name + earlier + " " + stage))
                .as("the retry of %s at the stage %s", name + earlier, stage)
                .isEqualTo(firstAnswers.get(name + earlier));
          }
        }
      }
    }
    firstAnswers.put(stage, http.send(stage));
    for (String earlier : stages) {
      assertThat(http.send(earlier))
          .as("the retry of %s over HTTP at the stage %s", earlier, stage)
          .isEqualTo(firstAnswers.get(earlier));
    }
  }
}
