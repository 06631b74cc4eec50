package dev.flotilla.server.config;

import dev.flotilla.server.config.ClusterConfig.Endpoint;
import dev.flotilla.server.config.Tuning.Limits;
import dev.flotilla.server.config.Tuning.Reads;
import dev.flotilla.server.config.Tuning.Timings;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The format {@code {"peers":[{"id":0,"address":"127.0.0.1:8080"}, …]}}: one group, with ids from 0
 * or 1. Each address is a node's HTTP port, which also serves the line protocol. In a file in which
 * a peer has {@code http}, each address is a node's gRPC port instead.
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
    Timings timings,
    Limits limits,
    Reads reads,
    @Nullable PlacementSection placement) {

  public PeersDocument {
    if (peers.stream().anyMatch(peer -> peer.http != null)) {
      peers = peers.stream().map(Peer::addressedByHttp).toList();
    }
  }

  public record Peer(
      @Setting(min = "0", max = "65534") int id,
      HostPort address,
      @Nullable HostPort grpc,
      @Nullable HostPort http) {

    /** This peer of a file with {@code http}, with its HTTP port as its address. */
    Peer addressedByHttp() {
      InvalidSetting.unless(
          grpc == null,
          "peers." + id + ".grpc",
          "in a file with http, address is the gRPC address; remove grpc or http");
      int port = address.port() + LocalLayout.HTTP_PORT - LocalLayout.GRPC_PORT;
      InvalidSetting.unless(
          http != null || port <= 65_535,
          "peers." + id + ".address",
          "port " + address.port() + " leaves no room for the HTTP port; name http as well");
      return new Peer(id, http == null ? new HostPort(address.host(), port) : http, address, null);
    }

    /**
     * Defaults to the HTTP port minus the offset that {@code flotilla up} uses. Adds the offset
     * instead if the result would be below 1024.
     */
    HostPort grpcAddress() {
      int offset = LocalLayout.HTTP_PORT - LocalLayout.GRPC_PORT;
      int port =
          address.port() < 1_024 + offset ? address.port() + offset : address.port() - offset;
      return grpc == null ? new HostPort(address.host(), port) : grpc;
    }
  }

  /** The default address depends on the peers; see {@link #freeAddress}. */
  public record PeersBalancer(Endpoint http) {}

  /**
   * Node ids start at 1, because 0 means none. If the file has a peer 0, all ids are shifted by
   * one; names are not.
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
        timings,
        limits,
        reads,
        placement);
  }

  /**
   * Port 8080, or the next one that no peer uses: such files often give the peers ports from 8080.
   */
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
