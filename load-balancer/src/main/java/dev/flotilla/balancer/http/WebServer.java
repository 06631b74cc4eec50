package dev.flotilla.balancer.http;

import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.net.Network;
import dev.flotilla.tls.Credentials;
import dev.flotilla.tls.TlsDetector;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.reactor.netty.NettyReactiveWebServerFactory;
import org.springframework.boot.web.server.WebServerException;
import reactor.core.publisher.Mono;
import reactor.netty.NettyPipeline;
import reactor.netty.http.server.HttpServer;

/**
 * The HTTP server. Spring Boot's Netty server binds the port and parses HTTP; an {@link
 * HttpConnection} answers the requests of each connection on the event loop that also carries the
 * streams to the nodes, so a request needs no thread switch.
 */
public final class WebServer implements AutoCloseable {

  /** Request line length, in keys: prefix, start, end and cursor, at three characters per byte. */
  private static final int LINE_KEYS = 12;

  private final org.springframework.boot.web.server.WebServer server;
  private final HttpConnections connections;

  private WebServer(
      org.springframework.boot.web.server.WebServer server, HttpConnections connections) {
    this.server = server;
    this.connections = connections;
  }

  /**
   * Binds and serves.
   *
   * @throws IOException when the address cannot be bound; the message names it
   */
  public static WebServer start(
      HttpOptions options, Routes routes, Gate gate, Network network, MeterRegistry registry)
      throws IOException {
    HttpConnections connections = new HttpConnections(options, routes, gate, registry);
    Credentials credentials = options.credentials();
    SslContext tls = credentials == null ? null : credentials.forPublicServer("http/1.1");
    NettyReactiveWebServerFactory factory = new NettyReactiveWebServerFactory(options.port());
    factory.setAddress(address(options.host()));
    factory.addServerCustomizers(http ->
        configure(http, network, gate.limits().maxKeyBytes())
            .doOnChannelInit((_, channel, _) -> serve(channel, connections, tls)));
    org.springframework.boot.web.server.WebServer server =
        factory.getWebServer((_, _) -> Mono.empty()); // unused: HttpConnection responds
    try {
      server.start();
    } catch (WebServerException e) {
      connections.close();
      throw new IOException("cannot listen on " + options.host() + ":" + options.port(), e);
    }
    return new WebServer(server, connections);
  }

  private static InetAddress address(String host) {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException("no such host: " + host, e);
    }
  }

  private static HttpServer configure(HttpServer http, Network network, int maxKeyBytes) {
    int maxLineBytes = Math.max(HttpConnections.MAX_LINE_BYTES, LINE_KEYS * maxKeyBytes);
    return http.runOn(_ -> network.loops())
        .option(ChannelOption.SO_BACKLOG, 1_024)
        .childOption(ChannelOption.TCP_NODELAY, true)
        // A caller may half-close after the request, as nc does, and still read the response.
        .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
        .httpRequestDecoder(decoder ->
            decoder
                .maxInitialLineLength(maxLineBytes)
                .maxHeaderSize(HttpConnections.MAX_HEADER_BYTES));
  }

  private static void serve(
      Channel channel, HttpConnections connections, @Nullable SslContext tls) {
    if (tls != null) {
      channel.pipeline().addFirst(new TlsDetector(tls));
    }
    channel.pipeline().remove(NettyPipeline.HttpTrafficHandler);
    channel.pipeline().remove(NettyPipeline.ReactiveBridge);
    connections.serve(channel);
  }

  public int port() {
    return server.getPort();
  }

  /** Stops accepting requests, waits for those in flight, and closes. */
  @Override
  public void close() {
    connections.close();
    server.stop();
  }
}
