package dev.flotilla.raft.transport;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.admin.v1.AdminGrpc;
import dev.flotilla.proto.admin.v1.StatusRequest;
import io.grpc.ManagedChannel;
import org.junit.jupiter.api.Test;

/** Container networks use host names with underscores, which are invalid in the host of a URI. */
final class HostNameTest {

  @Test
  void aNameWithAnUnderscoreIsLookedUp() {
    try (Network network = new Network(1)) {
      NodeAddress address = new NodeAddress("stack_n1.invalid", 7_001);
      ManagedChannel channel = network.channelBuilder(address, network.nextLoop()).build();
      try {
        assertThatThrownBy(() ->
                AdminGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(20, SECONDS)
                    .status(StatusRequest.getDefaultInstance()))
            .hasMessageContaining("unknown host stack_n1.invalid");
      } finally {
        channel.shutdownNow();
      }
      assertThat(channel.isShutdown()).isTrue();
    }
  }
}
