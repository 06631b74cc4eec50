package dev.flotilla.raft.transport;

import dev.flotilla.common.net.CallAttributes;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.raft.env.SystemError;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.Status;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A node's gRPC server, with one port for peers, clients, control plane and operators. */
public final class NodeServer implements AutoCloseable {
  private static final long DRAIN_MILLIS = 300;

  private final Server server;
  private final ClientService clients;
  private final HeartbeatService heartbeats;
  private final RefusedCalls refused;
  private final int port;

  private NodeServer(
      Server server, ClientService clients, HeartbeatService heartbeats, RefusedCalls refused) {
    this.server = server;
    this.clients = clients;
    this.heartbeats = heartbeats;
    this.refused = refused;
    this.port = server.getPort();
  }

  /**
   * Starts the server.
   *
   * @param listen the address to bind, where port 0 selects any free port
   * @param layout the cluster's nodes, groups and slots as this node knows them; clients receive
   *     this with the current members of the node's own groups
   * @param adminFromAnywhere whether callers on other machines may transfer leaderships and change
   *     members. With TLS their certificates decide
   * @throws IOException naming the address, when the port is in use or the host is not local
   */
  public static NodeServer start(
      NodeAddress listen,
      Supplier<ClusterLayout> layout,
      GrpcTransport transport,
      NodeHandler node,
      Network network,
      boolean adminFromAnywhere)
      throws IOException {
    return start(
        listen,
        layout,
        transport,
        node,
        network,
        adminFromAnywhere,
        new SecretCheck(network, listen),
        CallRules.NONE,
        HealthSource.NONE);
  }

  /**
   * Starts a server that checks each request against {@code rules}, and also serves the given extra
   * services.
   */
  public static NodeServer start(
      NodeAddress listen,
      Supplier<ClusterLayout> layout,
      GrpcTransport transport,
      NodeHandler node,
      Network network,
      boolean adminFromAnywhere,
      SecretCheck secrets,
      CallRules rules,
      HealthSource health,
      BindableService... extraServices)
      throws IOException {
    InetSocketAddress address = new InetSocketAddress(listen.host(), listen.port());
    if (address.isUnresolved()) {
      throw new IOException("cannot listen on " + listen + ": unknown host");
    }
    ClientService clients = new ClientService(layout, node, network, rules, health);
    HeartbeatService heartbeats = new HeartbeatService(health);
    RefusedCalls refused = new RefusedCalls();
    Server server =
        network
            .serverBuilder(address)
            .addStreamTracerFactory(refused)
            .addService(transport.service())
            .intercept(new MethodAccess(layout.get().getClusterId(), adminFromAnywhere, rules))
            .addTransportFilter(secrets)
            .intercept(secrets)
            .intercept(new CallAttributes())
            .addService(secrets.service())
            .addService(clients)
            .addService(clients.controlService())
            .addServices(Stream.of(extraServices).map(BindableService::bindService).toList())
            .addService(
                new AdminService(
                    layout.get().getClusterId(),
                    node,
                    transport.level(),
                    transport::memoryAccounts,
                    secrets,
                    health))
            .addService(heartbeats)
            .build();
    try {
      return new NodeServer(server.start(), clients, heartbeats, refused);
    } catch (IOException e) {
      throw new IOException("cannot listen on " + listen + ": " + reason(e), e);
    }
  }

  private static String reason(IOException failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String message = String.valueOf(cause.getMessage());
      // Netty's native transport has its own exception, with the same system message.
      if (SystemError.ADDRESS_IN_USE.isIn(message)) {
        return "the port is in use";
      }
      if (cause instanceof BindException || cause.getCause() == null) {
        return message;
      }
    }
    return String.valueOf(failure.getMessage());
  }

  /** Returns the caller of the call that is starting on this thread, for the audit log. */
  public static String caller() {
    return MethodAccess.caller();
  }

  public int port() {
    return port;
  }

  Set<String> methods() {
    return server.getServices().stream()
        .flatMap(service -> service.getMethods().stream())
        .map(method -> method.getMethodDescriptor().getFullMethodName())
        .collect(Collectors.toSet());
  }

  /** Returns the number of calls ended with an error, by gRPC status code. */
  public Map<Status.Code, AtomicLong> refusedCalls() {
    return refused.counts();
  }

  /** Refuses new calls, sends pending replies, then closes. Takes about 600 ms at most. */
  @Override
  public void close() {
    server.shutdown();
    clients.endStreams();
    heartbeats.endStreams();
    try {
      if (!server.awaitTermination(DRAIN_MILLIS, TimeUnit.MILLISECONDS)) {
        server.shutdownNow();
        server.awaitTermination(DRAIN_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }
}
