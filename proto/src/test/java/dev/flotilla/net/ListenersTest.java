package dev.flotilla.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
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
              .option(ChannelOption.RECVBUF_ALLOCATOR, Listeners.acceptInBatches())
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
