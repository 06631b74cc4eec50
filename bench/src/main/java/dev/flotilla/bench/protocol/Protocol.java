package dev.flotilla.bench.protocol;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelPipeline;
import java.net.InetSocketAddress;
import java.time.Duration;

/**
 * A wire protocol of the load generator, which encodes operations and validates responses.
 * Implementations are stateless.
 *
 * @param <M> the type of a decoded response
 */
public interface Protocol<M> {
  /**
   * Adds the handlers that decode {@code M}. The handlers throw {@code DecoderException} on invalid
   * input.
   */
  void addDecoder(ChannelPipeline pipeline);

  /** Writes the request. */
  void encode(LoadOperation operation, ByteBuf out);

  CheckedAnswer check(LoadOperation operation, M response);

  /** Returns whether the connection can carry another request after this response. */
  default boolean keepsAlive(M response) {
    return true;
  }

  /**
   * Returns a factory for drivers (the load generator's database clients) that use this protocol
   * with the given server.
   *
   * @param timeout the timeout of each operation
   */
  default Driver.Factory drivers(InetSocketAddress server, Duration timeout) {
    return connections -> new SocketDriver<>(server, connections, this, timeout.toNanos());
  }
}
