package dev.flotilla.raft;

import dev.flotilla.common.net.Network;
import dev.flotilla.proto.client.v1.Reply;

/**
 * Sends replies to one client stream. Thread-safe, never blocks; replies to a closed stream are
 * dropped.
 */
public interface ClientChannel {
  void reply(Reply reply);

  /**
   * Sends a reply unless the client has too many unread replies. Only for requests without side
   * effects.
   *
   * @return false if not sent; the caller must then send a small error reply
   */
  default boolean offer(Reply reply) {
    reply(reply);
    return true;
  }

  /** Returns the memory that the node has for the unread replies of all clients. */
  default long maxUnreadBytes() {
    return Network.MAX_CLIENT_INBOUND_BYTES;
  }

  /** Returns whether the client has left, so that its queries can be dropped. */
  default boolean isClosed() {
    return false;
  }

  /** Sends the replies that have been buffered so far. */
  void flush();
}
