package dev.flotilla.system.cluster;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.cluster.NodeAnswer;
import dev.flotilla.net.Network;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.admin.v1.TransferLeadershipRequest;
import io.grpc.Deadline;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** An operator's connections to the cluster of a process test, secured by {@link SuiteSecurity}. */
public final class SuiteAdmin implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final Network network = SuiteSecurity.adminNetwork();
  private final GrpcClusterAdmin admin = new GrpcClusterAdmin(network);
  private final Set<String> connected = ConcurrentHashMap.newKeySet();
  private final HttpClient http =
      SuiteSecurity.http(SuiteSecurity.Party.ADMIN)
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(TIMEOUT)
          .build();

  /**
   * Asks the nodes at these gRPC addresses, and no others. Earlier answers are not remembered, so a
   * silent node has no replicas and cannot satisfy a check.
   */
  public ClusterView view(List<String> addresses, boolean stateHash) {
    StatusRequest request = StatusRequest.newBuilder().setStateHash(stateHash).build();
    Deadline deadline = Deadline.after(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    connected.addAll(addresses);
    List<CompletableFuture<NodeAnswer>> asked =
        addresses.stream().map(address -> admin.status(address, request, deadline)).toList();
    Map<String, NodeAnswer> answers = new LinkedHashMap<>();
    for (int i = 0; i < addresses.size(); i++) {
      NodeAnswer answer = asked.get(i).join();
      answers.put(addresses.get(i), answer);
      if (answer instanceof NodeAnswer.Unreachable) {
        // A failed channel would also fail the first call after the node is back.
        connected.remove(addresses.get(i));
        admin.retainOnly(connected);
      }
    }
    return ClusterView.of(ClusterView.EMPTY, System.currentTimeMillis(), List.of(), answers);
  }

  /** Every replica that answered, whether it is a member or not. */
  public static Stream<ReplicaStatus> replicas(ClusterView view) {
    return view.nodes().stream().flatMap(node -> node.status().getReplicasList().stream());
  }

  public static Stream<ReplicaStatus> replicas(ClusterView view, String group) {
    return replicas(view).filter(replica -> replica.getGroupName().equals(group));
  }

  public static Optional<ClusterView.Member> leader(ClusterView view, String group) {
    return view.only(group).groups().stream().findFirst().map(ClusterView.Group::leader);
  }

  /** Asks the leader at this gRPC address once. The caller checks who leads afterwards. */
  public void transferLeadership(String leader, int group, int to) {
    TransferLeadershipRequest request =
        TransferLeadershipRequest.newBuilder()
            .setGroup(group)
            .setTarget(to)
            .setTimeoutMillis(5_000)
            .build();
    admin.transferLeadership(leader, request, Deadline.after(10, TimeUnit.SECONDS)).join();
  }

  /** A page of an HTTP port; empty unless the answer is 200. */
  public Optional<String> page(String address, String path) {
    URI uri = URI.create(SuiteSecurity.url(address) + path);
    HttpRequest request = HttpRequest.newBuilder(uri).timeout(TIMEOUT).build();
    try {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      return response.statusCode() == 200 ? Optional.of(response.body()) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    http.close();
    admin.close();
    network.close();
  }
}
