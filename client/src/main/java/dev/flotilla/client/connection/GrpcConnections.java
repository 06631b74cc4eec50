package dev.flotilla.client.connection;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.NodeConnections;
import dev.flotilla.client.routing.NodeConnections.NodeChannel;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC connections to all nodes. Each node has one multiplexed stream for requests with small
 * responses, and a second connection for large responses. Nodes are added and removed as the
 * groups' members change.
 */
public final class GrpcConnections implements NodeConnections {
  private static final Logger log = LoggerFactory.getLogger(GrpcConnections.class);

  /** How long the requests in flight to a removed node may take before its connection closes. */
  private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final NodeClient.Options options;
  private final Network network;
  private final LongSupplier nanoTime;
  private final Map<Integer, Connections> clients = new ConcurrentHashMap<>();

  // Guarded by this.
  private final List<Draining> draining = new ArrayList<>();
  private boolean closed;

  private record Draining(Connections client, long untilNanos) {}

  /** The connections to one node. Each opens with its first request. */
  private record Connections(NodeClient small, NodeClient large) {
    boolean isIdle() {
      return small.isIdle() && large.isIdle();
    }

    void closeLater() {
      small.closeLater();
      large.closeLater();
    }

    void close() {
      small.close();
      large.close();
    }
  }

  /**
   * Creates the connections, which open on first use.
   *
   * @param addresses {@code host:port} of each node's gRPC server by node id
   * @throws IllegalArgumentException when an address is malformed
   */
  public GrpcConnections(
      Map<Integer, String> addresses, NodeClient.Options options, Network network) {
    this(addresses, options, network, System::nanoTime);
  }

  GrpcConnections(
      Map<Integer, String> addresses,
      NodeClient.Options options,
      Network network,
      LongSupplier nanoTime) {
    this.options = options;
    this.network = network;
    this.nanoTime = nanoTime;
    // Configured addresses must be valid. Invalid addresses reported by nodes are ignored later.
    addresses.values().forEach(NodeAddress::parse);
    setAddresses(addresses);
  }

  @Override
  public NodeChannel to(int node) {
    Connections client = clients.get(node);
    return client == null ? RemovedNode.INSTANCE : client.small;
  }

  @Override
  public NodeChannel forLargeAnswers(int node) {
    Connections client = clients.get(node);
    return client == null ? RemovedNode.INSTANCE : client.large;
  }

  @Override
  public synchronized void setAddresses(Map<Integer, String> addresses) {
    if (closed) {
      return;
    }
    addresses.forEach((node, text) -> {
      String address = parse(node, text);
      if (address.isEmpty()) {
        return;
      }
      Connections existing = clients.get(node);
      if (existing == null || !existing.small.address().equals(address)) {
        clients.put(
            node,
            new Connections(
                new NodeClient(address, options, network),
                new NodeClient(address, options.forLargeAnswers(), network)));
        log.debug("node n{} has the address {}", node, address);
        if (existing != null) {
          drain(existing);
        }
      }
    });
    clients.forEach((node, client) -> {
      if (!addresses.containsKey(node)) {
        clients.remove(node);
        drain(client);
        log.debug("node n{} was removed; closing its connections", node);
      }
    });
    closeDrained();
  }

  /** Returns the normalised address, or "" if it is invalid, so that requests are rejected. */
  private static String parse(int node, String text) {
    try {
      return NodeAddress.parse(text).toString();
    } catch (IllegalArgumentException e) {
      // Debug level, because this repeats with every update of the members.
      log.debug("node n{} has an invalid address: {}", node, e.getMessage());
      return "";
    }
  }

  private void drain(Connections client) {
    draining.add(new Draining(client, nanoTime.getAsLong() + DRAIN_NANOS));
  }

  private void closeDrained() {
    long now = nanoTime.getAsLong();
    draining.removeIf(old -> {
      boolean drained = old.client.isIdle() || now - old.untilNanos >= 0;
      if (drained) {
        old.client.closeLater();
      }
      return drained;
    });
  }

  @Override
  public void close() {
    List<Connections> open = new ArrayList<>();
    synchronized (this) {
      closed = true;
      open.addAll(clients.values());
      draining.forEach(old -> open.add(old.client));
    }
    open.forEach(Connections::close);
  }

  /** Refuses requests to a node that was removed after the caller chose it. */
  private enum RemovedNode implements NodeChannel {
    INSTANCE;

    @Override
    public void command(
        int group,
        ByteString command,
        @Nullable BackgroundKind background,
        int timeoutMillis,
        Consumer<Reply> onReply) {
      refuse(onReply);
    }

    @Override
    public void query(
        int group,
        ByteString query,
        ReadConsistency consistency,
        long minIndex,
        @Nullable BackgroundKind background,
        int timeoutMillis,
        Consumer<Reply> onReply) {
      refuse(onReply);
    }

    private static void refuse(Consumer<Reply> onReply) {
      onReply.accept(
          PendingRequest.notApplied(
              ErrorCode.ERROR_CODE_UNAVAILABLE, "the node is no longer a member"));
    }
  }
}
