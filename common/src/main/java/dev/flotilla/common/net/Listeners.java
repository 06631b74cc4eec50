package dev.flotilla.common.net;

import dev.flotilla.common.admission.AdmissionQueue;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Opens listening sockets. Clients that time out reconnect, and must not spend their next timeout
 * waiting to be accepted.
 */
public final class Listeners {
  public static final int BACKLOG = 4_096;

  /** The accepts in one iteration, for a listener that serves each connection at once. */
  static final int DIRECT_ACCEPTS = 32;

  /** The same for a listener with an {@link AcceptQueue}. */
  static final int QUEUED_ACCEPTS = 1_024;

  private static final int MAX_QUEUED = 8_192;

  private Listeners() {}

  /**
   * Binds a port whose new connections pass through an {@link AcceptQueue}. The listener has its
   * own thread, which ends when it closes. On a serving loop, accepting and dropping thousands of
   * connections would lengthen every iteration, and a request needs several iterations.
   *
   * @param server has the handlers and options of the connections, but no event loops or channel
   * @param serving the event loops that serve the connections
   * @param admission is told of the clients that give up before they are served
   */
  public static Channel bind(
      ServerBootstrap server,
      EventLoopGroup serving,
      InetSocketAddress address,
      AdmissionQueue admission)
      throws IOException {
    EventLoopGroup accepting =
        new MultiThreadIoEventLoopGroup(
            /* nThreads= */ 1,
            new DefaultThreadFactory("accept", /* daemon= */ true),
            Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    Runnable stop = () -> accepting.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    ChannelFuture bound =
        server
            .group(accepting, serving)
            .channel(
                Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .option(ChannelOption.RECVBUF_ALLOCATOR, acceptInBatches(QUEUED_ACCEPTS))
            .option(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      stop.run();
      throw new IOException(
          "cannot listen on " + address.getHostString() + ":" + address.getPort(), bound.cause());
    }
    Channel listener = bound.channel();
    EventExecutor loop = serving.iterator().next();
    AcceptQueue queue =
        new AcceptQueue(
            task -> afterNextPoll(loop, task),
            newCloser(),
            AcceptedSocket::of,
            (int) Math.min(MAX_QUEUED, Network.maxDescriptors() * 2 / 5),
            dropped -> admission.recordShed(dropped.address()::getHostAddress));
    listener.pipeline().addFirst(queue);
    listener.closeFuture().addListener(unused -> stop.run());
    listener.config().setAutoRead(true);
    return listener;
  }

  /** Returns an executor that needs no shutdown, because its thread ends when it is idle. */
  private static Executor newCloser() {
    return new ThreadPoolExecutor(
        /* corePoolSize= */ 0,
        /* maximumPoolSize= */ 1,
        /* keepAliveTime= */ 1,
        TimeUnit.SECONDS,
        new LinkedBlockingQueue<>(),
        new DefaultThreadFactory("accept-close", /* daemon= */ true));
  }

  /** A task that is scheduled from within a loop runs only after its next poll of the sockets. */
  private static void afterNextPoll(EventExecutor loop, Runnable task) {
    loop.execute(() -> {
      var unused = loop.schedule(task, 0, TimeUnit.NANOSECONDS);
    });
  }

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
