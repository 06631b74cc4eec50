package dev.flotilla.net;

import dev.flotilla.tls.Credentials;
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
 * Closes connections beyond a number, on all the server channels it is put into together. Without
 * it strangers who open connections and say nothing could use up the process's descriptors, and a
 * node that cannot open its next log segment ends as one whose disk failed.
 */
@Sharable
final class ConnectionLimit extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLimit.class);

  private final int maxOpen;
  private final Map<Ends, Channel> connections = new ConcurrentHashMap<>();
  private final AtomicLong refused = new AtomicLong();
  private final WarningLimit warnings = new WarningLimit(System::nanoTime);

  // Guarded by this.
  private final Map<String, Integer> openByAddress = new HashMap<>();
  private int open;

  /** The addresses of a connection. No two open connections have the same. */
  private record Ends(@Nullable SocketAddress local, @Nullable SocketAddress remote) {}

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
      // It belongs to no event loop yet, so nothing but its descriptor has to be given back.
      accepted.unsafe().closeForcibly();
      warn();
      return;
    }
    Ends ends = new Ends(accepted.localAddress(), accepted.remoteAddress());
    connections.put(ends, accepted);
    accepted
        .closeFuture()
        .addListener(closed -> {
          connections.remove(ends, accepted);
          release(address);
        });
    server.fireChannelRead(message);
  }

  /**
   * The last quarter is for addresses that have less than a quarter. So one caller cannot keep out
   * all others, and a proxy can still use most.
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
    openByAddress.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
  }

  private void warn() {
    if (warnings.isDue()) {
      log.warn(
          "too many connections: the limit is {}, or three quarters for one address; {} refused",
          maxOpen,
          refused.get());
    }
  }

  /** Closes the connection with these ends, if it is open. */
  void close(@Nullable SocketAddress local, @Nullable SocketAddress remote) {
    Channel connection = connections.get(new Ends(local, remote));
    ChannelHandlerContext first = connection == null ? null : connection.pipeline().firstContext();
    if (first != null) {
      // Closes before the handler of HTTP/2, which would wait for its streams to end.
      first.close();
    }
  }

  void closeRevoked(Credentials credentials) {
    connections.values().forEach(credentials::closeIfRevoked);
  }

  /** Connections closed because there were too many. */
  long refused() {
    return refused.get();
  }
}
