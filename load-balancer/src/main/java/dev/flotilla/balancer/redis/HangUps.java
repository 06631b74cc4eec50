package dev.flotilla.balancer.redis;

import dev.flotilla.common.admission.Demand;
import dev.flotilla.common.admission.Presence;
import dev.flotilla.common.net.AcceptedSocket;
import io.netty.channel.Channel;

/** Tells a client that has timed out from one that sends and closes. */
final class HangUps {
  private HangUps() {}

  /** Returns the presence of a client whose input has just ended. */
  static Presence presenceOf(Channel channel, RedisClient client, CommandReader reader) {
    if (!reader.isEmpty() || client.session.pendingCount() > Demand.MAX_SMALL_KEYS) {
      return Presence.SENT_AND_CLOSED; // a bulk load, whose sender may linger before it exits
    }
    // A busy balancer may read a new connection's command and its end together.
    Presence known =
        client.session.hasReplied() ? Presence.WAITING : AcceptedSocket.presenceOf(channel);
    return known != Presence.WAITING
        ? known
        : Presence.afterClosing(client.loop.nanoTime() - reader.lastInputNanos);
  }
}
