package dev.flotilla.client.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

final class NodeSourceTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @Test
  void closingTheNetworkEndsAQueryWithoutProbingForTls() throws IOException {
    Network network = new Network(1);
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      NodeAddress address = NodeAddress.parse("127.0.0.1:" + silent.getLocalPort());
      CompletableFuture<ClusterLayout> layout =
          new NodeSource(address, network, /* tls= */ false).fetch(TIMEOUT);

      try (Socket connection = silent.accept()) {
        assertThat(connection.getInputStream().read()).as("HTTP/2's preface").isEqualTo('P');
        network.close();

        assertThat(layout)
            .failsWithin(TIMEOUT)
            .withThrowableOfType(ExecutionException.class)
            .withMessageContaining("this client was closed");
      }
    }
  }
}
