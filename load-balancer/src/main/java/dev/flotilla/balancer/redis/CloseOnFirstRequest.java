package dev.flotilla.balancer.redis;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Rejects a TLS connection after its handshake, by closing it without a reply. Ruby's redis-rb 4
 * tries the next Sentinel after a closed connection, but not after a failed handshake.
 */
final class CloseOnFirstRequest extends SimpleChannelInboundHandler<Object> {
  /** How long a client has for the handshake and its first request. */
  private static final int TIMEOUT_SECONDS = 10;

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    Runnable close = context::close;
    Future<?> timeout = context.executor().schedule(close, TIMEOUT_SECONDS, TimeUnit.SECONDS);
    context.channel().closeFuture().addListener(_ -> timeout.cancel(false));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, Object request) {
    context.close();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    context.close();
  }
}
