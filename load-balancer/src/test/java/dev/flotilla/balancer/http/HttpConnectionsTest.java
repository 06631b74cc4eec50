package dev.flotilla.balancer.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.balancer.admission.AdmissionLimits;
import dev.flotilla.balancer.admission.NoGroups;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.memory.MemoryPlan;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the shutdown of a port's HTTP connections on embedded channels. */
final class HttpConnectionsTest {
  private final HttpConnections port =
      new HttpConnections(
          HttpOptions.of("127.0.0.1", 0, Duration.ZERO),
          new Routes(List.of()),
          TestGates.open(
              new NoGroups(),
              new AdmissionLimits(64, 64, MemoryPlan.forHeap(64 << 20), Duration.ofSeconds(5)),
              new SimpleMeterRegistry()),
          new SimpleMeterRegistry());

  @Test
  void shutdownClosesAllConnectionsWhileAClientConnectsOrDisconnects() {
    EmbeddedChannel idle = connect();
    EmbeddedChannel withoutHandler = connect();
    // Another thread sees this state while the event loop builds or tears down the pipeline.
    withoutHandler.pipeline().remove(HttpConnection.class);

    port.close();

    assertThat(idle.isOpen()).isFalse();
    assertThat(withoutHandler.isOpen()).isFalse();
  }

  private EmbeddedChannel connect() {
    EmbeddedChannel channel = new EmbeddedChannel(DefaultChannelId.newInstance());
    port.adopt(channel);
    assertThat(channel.isOpen()).isTrue();
    return channel;
  }
}
