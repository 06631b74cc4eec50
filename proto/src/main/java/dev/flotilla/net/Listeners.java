package dev.flotilla.net;

import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannelRecvByteBufAllocator;

/**
 * The options of listening sockets. Clients that time out reconnect, and must not spend their next
 * timeout waiting to be accepted.
 */
public final class Listeners {
  public static final int BACKLOG = 4_096;

  /** The accepts in one iteration, for a listener that serves each connection at once. */
  static final int DIRECT_ACCEPTS = 32;

  /** The same for a listener with an {@link AcceptQueue}. */
  public static final int QUEUED_ACCEPTS = 1_024;

  private Listeners() {}

  /**
   * Returns the allocator with which an event loop accepts many connections in one iteration. With
   * epoll, Netty's default accepts only one, however long an iteration takes.
   */
  public static RecvByteBufAllocator acceptInBatches(int connections) {
    return new ServerChannelRecvByteBufAllocator()
        .respectMaybeMoreData(false)
        .maxMessagesPerRead(connections);
  }
}
