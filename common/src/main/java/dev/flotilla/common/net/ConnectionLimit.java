package dev.flotilla.common.net;

import dev.flotilla.common.task.WarningLimit;
import dev.flotilla.common.tls.Credentials;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the total number of connections of all server channels that share this handler. Otherwise
 * idle connections could exhaust the file descriptors, and a node that cannot open its next WAL
 * segment treats that as a disk failure and exits.
 */
@Sharable
final class ConnectionLimit extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLimit.class);

  private final int maxOpen;
  private final Map<Endpoints, Channel> connections = new ConcurrentHashMap<>();
  private final AtomicLong refused = new AtomicLong();
  private final WarningLimit warnings = new WarningLimit(System::nanoTime);

  // Guarded by this.
  private final Map<String, Integer> openByAddress = new HashMap<>();
  private int open;

  /** Identifies an open connection. */
  private record Endpoints(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

  ConnectionLimit(int maxOpen) {
    this.maxOpen = maxOpen;
  }

  @Override
  public void channelRead(ChannelHandlerContext server, Object message) {
    if (!(message instanceof Channel accepted)) {
      server.fireChannelRead(message);
      return;
    }
    String address =
        accepted.remoteAddress() instanceof InetSocketAddress remote
            ? remote.getAddress().getHostAddress()
            : "";
    if (!admit(address)) {
      refused.incrementAndGet();
      // Not registered with an event loop yet, so only the descriptor needs closing.
      accepted.unsafe().closeForcibly();
      warn();
      return;
    }
    Endpoints endpoints = new Endpoints(accepted.localAddress(), accepted.remoteAddress());
    connections.put(endpoints, accepted);
    accepted
        .closeFuture()
        .addListener(closed -> {
          connections.remove(endpoints, accepted);
          release(address);
        });
    server.fireChannelRead(message);
  }

  /**
   * Reserves the last quarter of the limit for addresses that use less than a quarter. One caller
   * cannot lock out the others, and a proxy can still use most connections.
   */
  private synchronized boolean admit(String address) {
    int quarter = maxOpen / 4;
    if (open >= (openByAddress.getOrDefault(address, 0) < quarter ? maxOpen : maxOpen - quarter)) {
      return false;
    }
    open++;
    openByAddress.merge(address, 1, Integer::sum);
    return true;
  }

  private synchronized void release(String address) {
    open--;
    openByAddress.computeIfPresent(address, (ignored, count) -> count == 1 ? null : count - 1);
  }

  private void warn() {
    if (warnings.isDue()) {
      log.warn(
          "too many connections: the limit is {}, or three quarters for one address; {} refused",
          maxOpen,
          refused.get());
    }
  }

  /** Closes the connection with these addresses, if it is open. */
  void close(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
    Channel connection = connections.get(new Endpoints(local, remote));
    if (connection != null) {
      abort(connection);
    }
  }

  static void abort(Channel connection) {
    ChannelHandlerContext first = connection.pipeline().firstContext();
    if (first != null) {
      // Bypass the HTTP/2 handler, which would wait for its streams to end.
      first.close();
    }
  }

  /** Closes the connections whose peer's certificate is no longer valid. */
  void closeInvalid(Credentials credentials) {
    connections.values().forEach(credentials::closeIfInvalid);
  }

  /** Returns the number of connections that were closed because of the limit. */
  long refused() {
    return refused.get();
  }
}
