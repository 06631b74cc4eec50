package dev.flotilla.common.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.common.admission.AdmissionQueue;
import dev.flotilla.common.liveness.Liveness;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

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

  private static Channel bind(ServerBootstrap server, Network network) throws IOException {
    return Listeners.bind(
        server,
        network.loops(),
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
        new AdmissionQueue(new Liveness(() -> 0), (nanos, task) -> {}, () -> 0));
  }

  @Test
  void aBurstThatMakesThePortPollIsServedWholeAndSoIsTheNextConnection() throws Exception {
    Semaphore received = new Semaphore(0);
    @Sharable
    class Receiver extends SimpleChannelInboundHandler<ByteBuf> {
      @Override
      protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
        InetSocketAddress client = (InetSocketAddress) context.channel().remoteAddress();
        received.release(client.getAddress().isLoopbackAddress() ? bytes.readableBytes() : 0);
      }
    }
    try (Network network = new Network(1)) {
      Channel listener = bind(new ServerBootstrap().childHandler(new Receiver()), network);
      InetSocketAddress address = (InetSocketAddress) listener.localAddress();
      List<Socket> clients = new ArrayList<>();
      for (int burst : List.of(2 * AcceptQueue.POLLING_LENGTH, 1)) {
        CompletableFuture<Boolean> isSent = new CompletableFuture<>();
        network.nextLoop().execute(isSent::join);
        for (int i = 0; i < burst; i++) {
          clients.add(new Socket(address.getAddress(), address.getPort()));
          clients.getLast().getOutputStream().write(1);
        }
        isSent.complete(true);

        assertThat(received.tryAcquire(burst, 30, TimeUnit.SECONDS)).isTrue();
      }
      for (Socket client : clients) {
        client.close();
      }
      listener.close().sync();
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aSocketWithoutAChannelKnowsItsClientAndWhetherItHasClosed() throws Exception {
    try (Network network = new Network(1)) {
      Channel listener = new EpollServerSocketChannel();
      listener.config().setAutoRead(false);
      network.loops().register(listener).sync();
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).sync();
      InetSocketAddress address = (InetSocketAddress) listener.localAddress();
      assertThat(AcceptedSocket.accept(listener)).isNull();

      try (Socket client = new Socket(address.getAddress(), address.getPort())) {
        AcceptedConnection accepted =
            await().until(() -> AcceptedSocket.accept(listener), Objects::nonNull);
        assertThat(accepted.address()).isEqualTo(client.getLocalAddress());
        assertThat(accepted.closedAfterNanos()).isEqualTo(AcceptedConnection.OPEN);

        client.shutdownOutput();
        await().until(() -> accepted.closedAfterNanos() != AcceptedConnection.OPEN);
        accepted.close();
        assertThat(client.getInputStream().read()).isEqualTo(-1);
      }

      try (Socket client = new Socket(address.getAddress(), address.getPort())) {
        client.setSoLinger(true, 0);
      }
      AcceptedConnection reset =
          await().until(() -> AcceptedSocket.accept(listener), Objects::nonNull);
      await().until(() -> reset.closedAfterNanos() == AcceptedConnection.RESET);
      Channel channel = reset.toChannel();
      assertThat(channel.isActive()).isTrue();
      network.loops().register(channel).sync();
      assertThat(channel.closeFuture().await(30, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void aPortAcceptsWhileItsServingLoopIsBlockedAndItsThreadEndsWithIt() throws Exception {
    try (Network network = new Network(1)) {
      Channel listener =
          bind(
              new ServerBootstrap()
                  .handler(new Counter())
                  .childHandler(new ChannelInboundHandlerAdapter()),
              network);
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
