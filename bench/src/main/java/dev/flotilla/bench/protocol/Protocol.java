package dev.flotilla.bench.protocol;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelPipeline;
import java.net.InetSocketAddress;
import java.time.Duration;

/**
 * Encodes operations and checks answers. Stateless.
 *
 * @param <M> an answer as the decoder delivers it
 */
public interface Protocol<M> {
  /**
   * Adds the handlers that decode {@code M}. They throw {@code DecoderException} on invalid input.
   */
  void addDecoder(ChannelPipeline pipeline);

  /** Writes the request. */
  void encode(LoadOperation operation, ByteBuf out);

  CheckedAnswer check(LoadOperation operation, M answer);

  /** Whether the connection can carry another request after this answer. */
  default boolean keepsAlive(M answer) {
    return true;
  }

  /**
   * Drivers that speak this protocol to a server.
   *
   * @param timeout per operation
   */
  default Driver.Factory drivers(InetSocketAddress server, Duration timeout) {
    return connections -> new SocketDriver<>(server, connections, this, timeout.toNanos());
  }
}
