package dev.flotilla.system.observability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("Its subscriptions fill a sixth of the heap.")
final class NearlyFullLimitTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String RUNBOOK = "FlotillaLimitNearlyFull";

  /** One connection may fill a quarter of the account. */
  private static final int CONNECTIONS = 4;

  @Test
  void statusNamesCallerWhileItFillsLimit(@TempDir Path data) throws Exception {
    try (InJvmCluster cluster = ClusterBuilder.in(data).redisPort().upInThisJvm(1, 1)) {
      var balancer = cluster.config().balancer();
      // With the URL, status asks the balancer. With the file, it asks the nodes.
      List<String> sources =
          List.of("http://" + balancer.advertise(), data.resolve("flotilla.yaml").toString());
      List<RespSocket> subscribers = new ArrayList<>();
      try {
        for (int i = 0; i < CONNECTIONS; i++) {
          subscribers.add(
              new RespSocket(
                  new Socket(), Objects.requireNonNull(balancer.redis()).listen().port()));
          subscribeUntilRefused(subscribers.getLast());
        }
        for (String source : sources) {
          await().atMost(TIMEOUT).until(() -> status(source, "-o", "json").contains(RUNBOOK));
          assertThat(status(source))
              .contains(
                  "balancer: at least 80 % of the limit",
                  "account subscriptions is in use, and the largest known caller is 127.0.0.1");
        }
      } finally {
        for (RespSocket subscriber : subscribers) {
          subscriber.close();
        }
      }
      for (String source : sources) {
        await().atMost(TIMEOUT).until(() -> !status(source, "-o", "json").contains(RUNBOOK));
      }
    }
  }

  private static void subscribeUntilRefused(RespSocket connection) throws IOException {
    String padding = "x".repeat(4_000);
    int channelsPerCommand = 200;
    for (int channel = 0; ; ) {
      List<String> command = new ArrayList<>(List.of("SUBSCRIBE"));
      while (command.size() <= channelsPerCommand) {
        command.add(channel++ + padding);
      }
      String reply = connection.call(String.join(" ", command));
      if (reply.startsWith("-")) {
        assertThat(reply).contains("the subscriptions exceed the limit");
        return;
      }
      assertThat(reply).startsWith("*3");
      for (int i = 1; i < channelsPerCommand; i++) {
        connection.read();
      }
    }
  }

  /** Returns the output of {@code flotilla status}, which must succeed despite any warning. */
  private static String status(String source, String... options) {
    List<String> command = new ArrayList<>(List.of("status", "-c", source));
    command.addAll(List.of(options));
    CommandRun run = new CommandRun();
    assertThat(run.run(command.toArray(String[]::new))).as(run::err).isZero();
    return run.out();
  }
}
