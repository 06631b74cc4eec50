package dev.flotilla.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The first handler of each connection to a port with TLS. Connections that begin with plain text
 * are marked instead of closed, so that health probes need no certificates and other callers get a
 * clear error.
 */
public final class TlsDetector extends OptionalSslHandler {
  private static final AttributeKey<Boolean> IS_TLS_PORT =
      AttributeKey.valueOf(TlsDetector.class, "detects");
  private static final AttributeKey<Boolean> PLAIN_TEXT =
      AttributeKey.valueOf(TlsDetector.class, "plain-text");

  public TlsDetector(SslContext context) {
    super(context);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    context.channel().attr(IS_TLS_PORT).set(true);
  }

  @Override
  protected @Nullable ChannelHandler newNonSslHandler(ChannelHandlerContext context) {
    context.channel().attr(PLAIN_TEXT).set(true);
    return null;
  }

  /** Returns whether the connection sent plain text to a TLS port. */
  public static boolean isPlainTextOnTlsPort(Channel connection) {
    return connection.hasAttr(PLAIN_TEXT);
  }

  /** Returns the connection's TLS session, or null if the connection is not encrypted. */
  public static @Nullable SSLSession session(Channel connection) {
    // Called for each request; connections without TLS need not search their pipeline.
    SslHandler tls =
        connection.hasAttr(IS_TLS_PORT) ? connection.pipeline().get(SslHandler.class) : null;
    return tls == null ? null : tls.engine().getSession();
  }
}
