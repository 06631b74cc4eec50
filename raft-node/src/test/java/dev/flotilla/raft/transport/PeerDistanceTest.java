package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.Network;
import dev.flotilla.proto.raft.v1.MessageBatch;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("measures real time")
final class PeerDistanceTest {
  @AutoClose private final Network network = new Network(1);
  private final PeerDistance distance = new PeerDistance(network, this::send);
  private volatile boolean answers = true;

  private void send(MessageBatch batch) {
    if (answers) {
      var _ =
          network
              .nextLoop()
              .schedule(() -> distance.onPong(batch.getPing()), 10, TimeUnit.MILLISECONDS);
    }
  }

  @Test
  void aDistantPeerThatAnswersNoPingGetsNoPulsesButStaysDistant() {
    distance.restart();
    Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> distance.rttNanos() > 0);

    answers = false;
    distance.restart();

    Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> !distance.acceptsPulses());
    assertThat(distance.rttNanos()).as("which decides whether its log is kept").isPositive();

    answers = true;
    distance.ping();
    Awaitility.await().atMost(Duration.ofSeconds(30)).until(distance::acceptsPulses);
  }
}
