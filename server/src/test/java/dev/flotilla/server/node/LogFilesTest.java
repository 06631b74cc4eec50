package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.StatusRequest;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogFilesTest {
  @TempDir Path logs;

  @AfterEach
  void stop() {
    LogFiles.stop();
  }

  @Test
  void malformedMessagesOfClientsAreNotLoggedAndFailuresOfServicesAre() throws IOException {
    Path log = LogFiles.start(logs, "n1", "INFO", false);
    Logger calls = Logger.getLogger("io.grpc.internal.SerializeReentrantCallsDirectExecutor");
    calls.log(Level.SEVERE, "a message", Status.INTERNAL.asRuntimeException());
    calls.log(Level.SEVERE, "a service", new IllegalStateException("a bug"));
    LogFiles.stop();
    assertThat(Files.readString(log)).contains("a service", "a bug").doesNotContain("a message");
  }

  /** A node dials a missing peer several times a second, and logs the reason itself, once. */
  @Test
  void anUnknownHostIsNotLoggedAtEachAttempt() throws IOException, InterruptedException {
    Path log = LogFiles.start(logs, "n1", "INFO", false);
    try (Network network = new Network(1)) {
      NodeAddress nowhere = new NodeAddress("no.such.host.invalid", 7_001);
      ManagedChannel channel = network.channelBuilder(nowhere, network.nextLoop()).build();
      assertThatThrownBy(() ->
              AdminGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(20, TimeUnit.SECONDS)
                  .status(StatusRequest.getDefaultInstance()))
          .hasMessageContaining("no.such.host.invalid");
      // The channel's name resolver may still be scheduling a retry on the event loop, which is
      // about to close.
      assertThat(channel.shutdownNow().awaitTermination(20, TimeUnit.SECONDS)).isTrue();
    }
    LogFiles.stop();
    assertThat(Files.readString(log)).doesNotContain("no.such.host.invalid");
  }
}
