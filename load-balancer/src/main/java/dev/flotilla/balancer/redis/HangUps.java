package dev.flotilla.balancer.redis;

import dev.flotilla.admission.Demand;
import dev.flotilla.admission.Presence;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import java.util.concurrent.TimeUnit;

/** Tells a client that has timed out from one that sends and closes. */
final class HangUps {
  private HangUps() {}

  /**
   * Returns the presence of a client whose input has just ended.
   *
   * <p>A busy balancer may accept a connection only after its client has given up, and then reads
   * the command and the end together. The kernel knows how far apart they arrived, provided that no
   * reply was acknowledged in between.
   */
  static Presence presenceOf(Channel channel, RedisClient client, CommandReader reader) {
    if (!reader.isEmpty() || client.session.pendingCount() > Demand.MAX_SMALL_KEYS) {
      return Presence.SENT_AND_CLOSED; // a bulk load, whose sender may linger before it exits
    }
    long silentNanos = client.loop.nanoTime() - reader.lastInputNanos;
    if (client.session.hasReplied()
        || !(channel instanceof EpollSocketChannel socket)
        || !socket.isOpen()) {
      return Presence.afterClosing(silentNanos);
    }
    try {
      EpollTcpInfo info = socket.tcpInfo();
      return Presence.afterClosing(
          TimeUnit.MILLISECONDS.toNanos(info.lastDataRecv() - info.lastAckRecv()));
    } catch (ChannelException _) {
      return Presence.afterClosing(silentNanos);
    }
  }
}
