package dev.flotilla.net;

import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannelRecvByteBufAllocator;

/**
 * The options of listening sockets. Clients that time out reconnect, and must not spend their next
 * timeout waiting to be accepted.
 */
public final class Listeners {
  public static final int BACKLOG = 4_096;

  private static final int ACCEPTS_PER_ITERATION = 1_024;

  private Listeners() {}

  /**
   * Returns the allocator with which an event loop accepts many connections in one iteration. With
   * epoll, Netty's default accepts only one, however long an iteration takes.
   */
  public static RecvByteBufAllocator acceptInBatches() {
    return new ServerChannelRecvByteBufAllocator()
        .respectMaybeMoreData(false)
        .maxMessagesPerRead(ACCEPTS_PER_ITERATION);
  }
}
