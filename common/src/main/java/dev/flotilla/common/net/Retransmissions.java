package dev.flotilla.common.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import org.jspecify.annotations.Nullable;

/** Counts the TCP retransmissions of one connection. The count is 0 except on Linux. */
public final class Retransmissions {
  private final EpollTcpInfo info = new EpollTcpInfo();
  private volatile @Nullable Channel channel;
  private long lastTotal;

  Channel attach(Channel connection) {
    channel = connection;
    return connection;
  }

  /** Returns the retransmissions since the previous call. Call it on the connection's loop. */
  public long countSinceLastCall() {
    if (!(channel instanceof EpollSocketChannel socket)) {
      return 0;
    }
    try {
      long before = lastTotal;
      lastTotal = socket.tcpInfo(info).totalRetrans();
      return Math.max(0, lastTotal - before);
    } catch (ChannelException closed) {
      return 0;
    }
  }
}
