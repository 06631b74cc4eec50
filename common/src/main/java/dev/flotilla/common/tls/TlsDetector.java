package dev.flotilla.common.tls;

import dev.flotilla.common.task.WarningLimit;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.OptionalSslHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.net.SocketAddress;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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

  private static final Logger LOG = LoggerFactory.getLogger(TlsDetector.class);
  private static final WarningLimit VERSION_WARNINGS = new WarningLimit(System::nanoTime);

  /** What BoringSSL and the JDK say about a client whose versions are all too old. */
  private static final Pattern OLD_VERSION =
      Pattern.compile("UNSUPPORTED_PROTOCOL|protocol_version");

  public TlsDetector(SslContext context) {
    super(context);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    context.channel().attr(IS_TLS_PORT).set(true);
  }

  @Override
  protected SslHandler newSslHandler(ChannelHandlerContext context, SslContext sslContext) {
    SslHandler tls = super.newSslHandler(context, sslContext);
    // A failed engine no longer tells its versions.
    boolean allowsTls12 = List.of(tls.engine().getEnabledProtocols()).contains(Credentials.TLS_1_2);
    SocketAddress remote = context.channel().remoteAddress();
    tls.handshakeFuture()
        .addListener(handshake -> {
          if (!handshake.isSuccess()
              && OLD_VERSION.matcher(String.valueOf(handshake.cause().getMessage())).find()
              && VERSION_WARNINGS.isDue()) {
            LOG.warn(
                "event=tls-handshake-refused remote={} reason=\"the client's TLS is older than {}\" remedy=\"{}\"",
                remote,
                allowsTls12 ? "1.2" : "1.3",
                allowsTls12
                    ? "Upgrade the client."
                    : "Upgrade the client, or set tls.min-version to 1.2 and restart this process.");
          }
        });
    return tls;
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
