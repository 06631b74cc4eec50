package dev.flotilla.common.net;

import dev.flotilla.common.admission.Presence;
import io.netty.channel.Channel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.NativeInetAddress;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * An accepted socket, which may have no Netty channel yet. In a storm of reconnects most sockets
 * are closed unread. A channel for each would cost three more system calls, and would live long
 * enough to lengthen the garbage collector's pauses.
 */
public final class AcceptedSocket implements AcceptedConnection {
  private static final int SOL_TCP = 6;
  private static final int TCP_INFO = 11;
  private static final int TCP_CLOSE = 7;
  private static final int TCP_CLOSE_WAIT = 8;

  // Offsets in Linux's struct tcp_info. The two times are milliseconds before now.
  private static final int STATE = 0;
  private static final int LAST_DATA_RECV = 52;
  private static final int LAST_ACK_RECV = 56;

  /** The room for Netty's encoding of a peer's address, whose first byte is its length. */
  private static final int ADDRESS_BYTES = 26;

  private final InetAddress address;

  /** The native socket, or null without epoll. */
  private final @Nullable Socket socket;

  private final @Nullable Channel channel;

  private AcceptedSocket(InetAddress address, @Nullable Socket socket, @Nullable Channel channel) {
    this.address = address;
    this.socket = socket;
    this.channel = channel;
  }

  static AcceptedConnection of(Channel channel) {
    InetAddress address =
        channel.remoteAddress() instanceof InetSocketAddress remote
            ? remote.getAddress()
            : InetAddress.getLoopbackAddress();
    return new AcceptedSocket(address, socketOf(channel), channel);
  }

  /** Accepts a connection on the listener's event loop. Returns null if that is impossible now. */
  static @Nullable AcceptedConnection accept(Channel listener) {
    Socket listening = socketOf(listener);
    byte[] peer = new byte[ADDRESS_BYTES];
    try {
      int descriptor = listening == null ? -1 : listening.accept(peer);
      if (descriptor < 0) {
        return null;
      }
      InetAddress address = NativeInetAddress.address(peer, 1, peer[0]).getAddress();
      return new AcceptedSocket(address, new Socket(descriptor), null);
    } catch (IOException outOfDescriptors) {
      return null; // Netty logs a failure that lasts until it accepts again
    }
  }

  private static @Nullable Socket socketOf(Channel channel) {
    return channel instanceof UnixChannel unix && unix.isOpen() ? (Socket) unix.fd() : null;
  }

  /**
   * Returns the presence of a client to which nothing was sent yet. The kernel knows how long after
   * its last data it closed, however late the connection is read.
   */
  public static Presence presenceOf(Channel connection) {
    long nanos = of(connection).closedAfterNanos();
    return nanos == OPEN || nanos == RESET ? Presence.WAITING : Presence.afterClosing(nanos);
  }

  @Override
  public InetAddress address() {
    return address;
  }

  @Override
  public long closedAfterNanos() {
    if (socket == null) {
      return OPEN;
    }
    ByteBuffer info =
        ByteBuffer.allocate(LAST_ACK_RECV + Integer.BYTES).order(ByteOrder.nativeOrder());
    try {
      socket.getRawOpt(SOL_TCP, TCP_INFO, info);
    } catch (IOException unknown) {
      return OPEN;
    }
    long millis = Math.max(0, info.getInt(LAST_DATA_RECV) - info.getInt(LAST_ACK_RECV));
    return switch (info.get(STATE)) {
      case TCP_CLOSE_WAIT -> TimeUnit.MILLISECONDS.toNanos(millis);
      case TCP_CLOSE -> RESET;
      default -> OPEN;
    };
  }

  @Override
  public Channel toChannel() {
    if (channel != null) {
      return channel;
    }
    // Netty never reads or closes a channel that was created with a pending error, such as a reset.
    // Creating the first channel clears that error.
    int descriptor = Objects.requireNonNull(socket).intValue();
    Channel first = new EpollSocketChannel(descriptor);
    return first.isActive() ? first : new EpollSocketChannel(descriptor);
  }

  @Override
  public void close() {
    try {
      if (channel != null) {
        channel.unsafe().closeForcibly();
      } else {
        Objects.requireNonNull(socket).close();
      }
    } catch (IOException e) {
      LoggerFactory.getLogger(AcceptedSocket.class).debug("closing a socket failed", e);
    }
  }
}
