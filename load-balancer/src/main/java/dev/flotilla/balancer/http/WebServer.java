package dev.flotilla.balancer.http;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.common.net.Listeners;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.common.tls.TlsDetector;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;

/**
 * The balancer's HTTP server. Connections run on the same event loops as the gRPC streams to the
 * nodes, so a request needs no thread switch.
 */
public final class WebServer implements AutoCloseable {

  /**
   * The maximum request line, in keys. The URL of a scan has up to four keys (prefix, start, end
   * and cursor), and percent-encoding needs up to three characters per byte.
   */
  private static final int REQUEST_LINE_KEY_FACTOR = 12;

  private final Channel listener;
  private final int port;
  private final HttpConnections connections;

  private WebServer(Channel listener, HttpConnections connections) {
    this.listener = listener;
    this.port = ((InetSocketAddress) listener.localAddress()).getPort();
    this.connections = connections;
  }

  /** Binds the port and starts serving. A failure's message includes the address. */
  public static WebServer start(
      HttpOptions options,
      Routes routes,
      WebApplication application,
      AdmissionControl admission,
      Network network,
      MeterRegistry registry)
      throws IOException {
    InetAddress address = address(options.host());
    HttpConnections connections =
        new HttpConnections(
            options,
            routes,
            application,
            admission,
            registry,
            HttpConnections.newBlockingExecutor());
    Credentials credentials = options.credentials();
    // A "public" server is one that does not require client certificates.
    SslContext tls = credentials == null ? null : credentials.forPublicServer("http/1.1");
    int maxLineBytes =
        Math.max(
            HttpConnections.MAX_LINE_BYTES,
            REQUEST_LINE_KEY_FACTOR * admission.limits().maxKeyBytes());
    ServerBootstrap server =
        new ServerBootstrap()
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (tls != null) {
                      channel.pipeline().addLast(new TlsDetector(tls));
                    }
                    connections.serve(channel, maxLineBytes);
                  }
                });
    try {
      InetSocketAddress local = new InetSocketAddress(address, options.port());
      return new WebServer(
          Listeners.bind(server, network.loops(), local, admission.queue()), connections);
    } catch (IOException e) {
      connections.close();
      throw e;
    }
  }

  private static InetAddress address(String host) {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException("no such host: " + host, e);
    }
  }

  public int port() {
    return port;
  }

  /** Stops accepting requests, waits for those in flight, and closes. */
  @Override
  public void close() {
    listener.close().awaitUninterruptibly();
    connections.close();
  }
}
