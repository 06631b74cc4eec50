package dev.flotilla.balancer.etcd.server;

import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.ConnectionBuffers;
import dev.flotilla.balancer.etcd.AdmissionInterceptor;
import dev.flotilla.balancer.etcd.EtcdServices;
import dev.flotilla.balancer.http.HttpConnections;
import dev.flotilla.balancer.http.HttpOptions;
import dev.flotilla.balancer.http.Routes;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.memory.Holdings;
import io.grpc.Codec;
import io.grpc.DecompressorRegistry;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The server for etcd's clients, which serves gRPC and JSON on one port. */
public final class EtcdServer implements AutoCloseable {
  /** As in etcd, larger messages are rejected before they are read. */
  static final int MAX_MESSAGE_BYTES = 2 << 20;

  /**
   * The maximum number of concurrent streams per connection. Clients multiplex all watches,
   * renewals and lock calls on one connection. A client that reaches this limit gets no error: its
   * next call, possibly an unlock, blocks forever. The value is therefore so high that admission
   * control's per-client limit on such calls, which does return an error, is reached first.
   */
  private static final int MAX_CONNECTION_CALLS = 20_000;

  /** The RST_STREAM frames per window. A closing client resets all its watch streams together. */
  private static final int MAX_RESETS = 20_000;

  private static final int RESET_WINDOW_SECONDS = 60;

  /** Timeout for a connection's first bytes, which identify the protocol. */
  private static final int FIRST_BYTES_SECONDS = 10;

  /** The keepalive interval and timeout, which tolerate pauses of several seconds. */
  private static final int PING_SECONDS = 30;

  /** The estimated heap of an idle HTTP/2 connection. */
  private static final int CONNECTION_BYTES = 12 << 10;

  private final Server grpc;
  private final HttpConnections http;
  private final Duration drainTimeout;

  private EtcdServer(Server grpc, HttpConnections http, Duration drainTimeout) {
    this.grpc = grpc;
    this.http = http;
    this.drainTimeout = drainTimeout;
  }

  /**
   * Binds the port and starts serving.
   *
   * @throws IOException if the address cannot be bound
   */
  public static EtcdServer start(
      HttpOptions options,
      EtcdServices etcd,
      List<ServerServiceDefinition> services,
      AdmissionControl admission,
      Network network,
      MeterRegistry registry)
      throws IOException {
    List<Route> routes = new ArrayList<>(StatusEndpoints.routes(etcd));
    routes.addAll(JsonGateway.routes(services));
    HttpConnections http =
        HttpConnections.atEtcdPort(
            options, new Routes(routes, JsonErrors::of), admission, registry);
    Credentials credentials = options.credentials();
    // Client certificates are optional. HTTP/1.1 is preferred: gRPC clients offer only HTTP/2, and
    // clients that offer both (curl) send JSON.
    SslContext tls = credentials == null ? null : credentials.forPublicServer("http/1.1", "h2");
    AdmissionInterceptor interceptor = new AdmissionInterceptor(admission);
    FastPathHeaders.Reader headerReader =
        new FastPathHeaders.Reader(etcd.fastPathMethods(), admission.access());
    ProtocolDetector.FrameListener fastPath =
        (grpc, channel) -> {
          countMemory(channel, admission);
          return GrpcFastPath.install(grpc, channel, headerReader, interceptor);
        };
    NettyServerBuilder builder =
        network
            .serverBuilder(new InetSocketAddress(options.host(), options.port()))
            .protocolNegotiator(ProtocolDetector.negotiator(http, fastPath, tls))
            .handshakeTimeout(FIRST_BYTES_SECONDS, TimeUnit.SECONDS)
            .flowControlWindow(LargeRequests.STREAM_WINDOW_BYTES)
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            // No compression, as in etcd: a megabyte of gzip keeps an event loop busy for seconds.
            .decompressorRegistry(
                DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false))
            .maxConcurrentCallsPerConnection(MAX_CONNECTION_CALLS)
            .maxRstFramesPerWindow(MAX_RESETS, RESET_WINDOW_SECONDS)
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(PING_SECONDS, TimeUnit.SECONDS)
            .intercept(interceptor)
            .intercept(new JwtKeyRefreshInterceptor(admission.access(), network));
    // Methods that need no login get a much lower limit on their request size.
    services.stream().map(SizeLimitedMarshaller::limit).forEach(builder::addService);
    try {
      return new EtcdServer(builder.build().start(), http, options.drain());
    } catch (IOException e) {
      http.close();
      throw e;
    }
  }

  private static void countMemory(Channel channel, AdmissionControl admission) {
    Holdings holdings = new Holdings();
    channel.closeFuture().addListener(_ -> holdings.close());
    var _ = new ConnectionBuffers(admission, holdings, channel, CONNECTION_BYTES, channel::close);
  }

  public int port() {
    return grpc.getPort();
  }

  /**
   * Stops accepting calls, waits up to the drain timeout for calls in flight, and closes the port.
   * Close the services first, because watches never end otherwise.
   */
  @Override
  public void close() {
    grpc.shutdown();
    http.close();
    try {
      grpc.awaitTermination(drainTimeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    grpc.shutdownNow();
  }
}
