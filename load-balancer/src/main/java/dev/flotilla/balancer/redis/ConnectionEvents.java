package dev.flotilla.balancer.redis;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives a connection the events of its channel, each in a turn of its own. */
final class ConnectionEvents extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(ConnectionEvents.class);

  private final RedisConnection connection;

  ConnectionEvents(RedisConnection connection) {
    this.connection = connection;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    connection.access.enter();
    try {
      connection.received((ByteBuf) message);
    } finally {
      connection.access.leave();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent || event instanceof SslCloseCompletionEvent) {
      connection.act(RedisConnection::endInput);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    connection.act(RedisConnection::channelClosed);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException || cause instanceof DecoderException) {
      log.debug("a Redis connection broke", cause);
      connection.act(RedisConnection::broke);
    } else {
      log.error("a Redis connection failed unexpectedly", cause);
      connection.act(RedisConnection::close);
    }
  }
}
