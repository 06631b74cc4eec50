package dev.flotilla.net;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.admission.Presence;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ListenersTest {
  private static final int CONNECTIONS = 40;

  private final CompletableFuture<Integer> acceptedAtOnce = new CompletableFuture<>();

  private final class Counter extends ChannelInboundHandlerAdapter {
    private int accepted;

    @Override
    public void channelRead(ChannelHandlerContext context, Object connection) {
      accepted++;
      ((Channel) connection).unsafe().closeForcibly();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      acceptedAtOnce.complete(accepted);
    }
  }

  /** Returns the positions of a burst's connections, in the order in which they are passed on. */
  private static List<Integer> orderOf(List<EmbeddedChannel> burst, IntFunction<Presence> clients) {
    Queue<Runnable> nextIteration = new ArrayDeque<>();
    EmbeddedChannel listener =
        new EmbeddedChannel(
            new AcceptQueue(
                nextIteration::add, connection -> clients.apply(burst.indexOf(connection))));
    listener.writeInbound(burst.toArray());
    while (!nextIteration.isEmpty()) {
      nextIteration.remove().run();
      listener.runPendingTasks();
    }
    return listener.inboundMessages().stream().map(burst::indexOf).toList();
  }

  private static List<EmbeddedChannel> burst() {
    return Stream.<EmbeddedChannel>generate(EmbeddedChannel::new).limit(100).toList();
  }

  @Test
  void patientClientsArePassedOnInArrivalOrder() {
    assertThat(orderOf(burst(), position -> Presence.WAITING)).hasSize(100).isSorted();
  }

  @Test
  void clientsThatGaveUpAreClosedAndTheNewestThenGoFirst() {
    List<EmbeddedChannel> burst = burst();

    List<Integer> order =
        orderOf(burst, position -> position < 10 ? Presence.GAVE_UP : Presence.WAITING);

    assertThat(order).hasSize(90).startsWith(10, 99, 98, 97, 11);
    assertThat(burst.subList(0, 10)).noneMatch(Channel::isOpen);
  }

  @Test
  void clientsThatSentAndClosedAreAllPassedOnInOrder() {
    assertThat(orderOf(burst(), position -> Presence.SENT_AND_CLOSED)).hasSize(100).isSorted();
  }

  @Test
  void whileTheServingLoopIsBusyFewConnectionsArePassedOnAndAbandonedOnesAreClosed() {
    List<EmbeddedChannel> burst = burst();
    AtomicReference<Presence> clients = new AtomicReference<>(Presence.WAITING);
    EmbeddedChannel listener =
        new EmbeddedChannel(new AcceptQueue(neverRuns -> {}, connection -> clients.get()));
    burst.subList(0, 60).forEach(listener::writeInbound);

    clients.set(Presence.GAVE_UP);
    listener.writeInbound(burst.subList(60, 100).toArray());

    assertThat(listener.inboundMessages()).hasSize(AcceptQueue.PER_ITERATION);
    assertThat(burst.subList(AcceptQueue.PER_ITERATION, 60)).noneMatch(Channel::isOpen);
  }

  @Test
  void aPortAcceptsWhileItsServingLoopIsBlockedAndItsThreadEndsWithIt() throws Exception {
    try (Network network = new Network(1)) {
      Channel listener =
          Listeners.bind(
              new ServerBootstrap()
                  .handler(new Counter())
                  .childHandler(new ChannelInboundHandlerAdapter()),
              network.loops(),
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      InetSocketAddress address = (InetSocketAddress) listener.localAddress();
      CompletableFuture<Boolean> isBlocked = new CompletableFuture<>();
      network
          .nextLoop()
          .execute(() -> {
            isBlocked.complete(true);
            acceptedAtOnce.join();
          });
      isBlocked.get();

      new Socket(address.getAddress(), address.getPort()).close();

      assertThat(acceptedAtOnce.get(30, TimeUnit.SECONDS)).isEqualTo(1);
      listener.close().sync();
      assertThat(listener.eventLoop().awaitTermination(30, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void oneIterationAcceptsABurstOfConnections() throws Exception {
    try (Network network = new Network(1)) {
      Channel listener =
          new ServerBootstrap()
              .group(network.loops())
              .channel(
                  Epoll.isAvailable()
                      ? EpollServerSocketChannel.class
                      : NioServerSocketChannel.class)
              .option(
                  ChannelOption.RECVBUF_ALLOCATOR,
                  Listeners.acceptInBatches(Listeners.QUEUED_ACCEPTS))
              .option(ChannelOption.AUTO_READ, false)
              .handler(new Counter())
              .childHandler(new ChannelInboundHandlerAdapter())
              .bind(InetAddress.getLoopbackAddress(), 0)
              .sync()
              .channel();
      InetSocketAddress address = (InetSocketAddress) listener.localAddress();
      for (int i = 0; i < CONNECTIONS; i++) {
        new Socket(address.getAddress(), address.getPort()).close();
      }

      listener.config().setAutoRead(true);

      assertThat(acceptedAtOnce.get()).isEqualTo(CONNECTIONS);
    }
  }
}
