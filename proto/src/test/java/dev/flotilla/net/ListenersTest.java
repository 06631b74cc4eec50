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
import java.util.List;
import java.util.concurrent.CompletableFuture;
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
    EmbeddedChannel listener =
        new EmbeddedChannel(
            new AcceptQueue(connection -> clients.apply(burst.indexOf(connection))));
    listener.writeInbound(burst.toArray());
    while (listener.runScheduledPendingTasks() >= 0) {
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
