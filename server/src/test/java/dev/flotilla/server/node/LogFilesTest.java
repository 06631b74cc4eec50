package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.rolling.RollingFileAppender;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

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

  @ParameterizedTest
  @ValueSource(strings = {"plain", "100% (old)", "feature%2Fshop", "%i"})
  void logsRotateInADirectoryOfAnyName(String name) throws IOException {
    Path directory = logs.resolve(name);
    LogFiles.start(directory, "n1", "INFO", false);
    var context = (LoggerContext) LoggerFactory.getILoggerFactory();
    var root = context.getLogger("ROOT");
    for (int line = 1; line <= 7; line++) {
      root.info("line-{}", line);
      ((RollingFileAppender<?>) root.iteratorForAppenders().next()).rollover();
    }
    root.info("line-8");
    LogFiles.stop();

    assertThat(directory.resolve("n1.log")).content().contains("line-8").hasLineCount(1);
    assertThat(directory.resolve("n1.1.log")).content().contains("line-7");
    assertThat(directory.resolve("n1.5.log")).content().contains("line-3");
    assertThat(directory.resolve("n1.6.log")).doesNotExist();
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
