package dev.flotilla.server.config;

import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.Tuning.Limits;
import dev.flotilla.server.config.Tuning.Reads;
import dev.flotilla.server.config.Tuning.Timings;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The schema of a simplified cluster file, {@code {"peers":[{"id":0,"address":"127.0.0.1:8080"},
 * …]}}, which describes a single group with peer ids starting at 0 or 1. Each {@code address} is a
 * node's HTTP port, which also accepts one-line text commands. If any peer has an {@code http} key,
 * each {@code address} is the node's gRPC port instead. The other keys are those of {@link
 * ClusterDocument}.
 */
public record PeersDocument(
    List<Peer> peers,
    @Setting("flotilla-peers") String cluster,
    @Nullable Path dataDir,
    @Setting("true") boolean bootstrap,
    @Nullable PeersBalancer balancer,
    @Setting("loopback") ClusterConfig.Admin admin,
    @Setting("false") boolean insecure,
    ClusterConfig.@Nullable Tls tls,
    @Nullable Path secretFile,
    Timings timings,
    Limits limits,
    Reads reads,
    @Nullable PlacementSection placement) {

  public PeersDocument {
    if (peers.stream().anyMatch(peer -> peer.http != null)) {
      peers = peers.stream().map(Peer::normalize).toList();
    }
  }

  public record Peer(
      @Setting(min = "0", max = "65534") int id,
      HostPort address,
      @Nullable HostPort grpc,
      @Nullable HostPort http) {

    /** Converts a peer whose {@code address} is its gRPC port to one where it is its HTTP port. */
    Peer normalize() {
      InvalidSetting.throwUnless(
          grpc == null,
          "peers." + id + ".grpc",
          "in a file with http, address is the gRPC address; remove grpc or http");
      int port = address.port() + LocalLayout.HTTP_PORT - LocalLayout.GRPC_PORT;
      InvalidSetting.throwUnless(
          http != null || port <= 65_535,
          "peers." + id + ".address",
          "port " + address.port() + " leaves no room for the HTTP port; name http as well");
      return new Peer(id, http == null ? new HostPort(address.host(), port) : http, address, null);
    }

    /**
     * Returns the gRPC address. The default is the HTTP port minus the offset that a {@link
     * LocalLayout} uses between the two, or plus the offset if the result would be below 1024.
     */
    HostPort grpcAddress() {
      int offset = LocalLayout.HTTP_PORT - LocalLayout.GRPC_PORT;
      int port =
          address.port() < 1_024 + offset ? address.port() + offset : address.port() - offset;
      return grpc == null ? new HostPort(address.host(), port) : grpc;
    }
  }

  /** The {@code balancer} section. Without it, {@link #freeAddress} chooses the address. */
  public record PeersBalancer(Endpoint http) {}

  /**
   * Converts this document to the full schema. Node id 0 means "no node", so if the file has a peer
   * 0, all ids are incremented. The node names keep the original numbers.
   */
  public ClusterDocument toCluster() {
    int shift = peers.stream().anyMatch(peer -> peer.id == 0) ? 1 : 0;
    List<ClusterDocument.NodeEntry> nodes =
        peers.stream()
            .map(peer ->
                new ClusterDocument.NodeEntry(
                    "n" + peer.id,
                    peer.id + shift,
                    Endpoint.of(peer.grpcAddress()),
                    Endpoint.of(peer.address),
                    null,
                    List.of(),
                    null))
            .toList();
    return new ClusterDocument(
        cluster,
        dataDir,
        bootstrap,
        List.of(
            new ClusterDocument.GroupEntry(
                "g1", 1, null, null, nodes.stream().map(ClusterDocument.NodeEntry::name).toList())),
        nodes,
        ClusterConfig.Balancer.of(balancer == null ? freeAddress() : balancer.http),
        List.of(),
        admin,
        insecure,
        tls,
        secretFile,
        timings,
        limits,
        reads,
        placement);
  }

  /** Returns the first port from 8080 that no peer uses. Peer lists often start at 8080 too. */
  private Endpoint freeAddress() {
    int port = LocalLayout.BALANCER_PORT;
    while (isUsed(port)) {
      port++;
    }
    return Endpoint.of(new HostPort("127.0.0.1", port));
  }

  private boolean isUsed(int port) {
    return peers.stream()
        .anyMatch(peer -> peer.address.port() == port || peer.grpcAddress().port() == port);
  }
}
