package dev.flotilla.launcher.cluster;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.proto.admin.v1.StatusRequest;
import dev.flotilla.proto.health.v1.FailingTask;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Reports the supervisor's failing background tasks to the nodes, which include them in their
 * status. The supervisor has no port on which it could be queried.
 */
public final class FailureRelay {
  /** Less than half the time for which the nodes retain a report. */
  static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);

  private FailureRelay() {}

  public static void send(ClusterConfig config, List<FailingTask> failing) {
    if (failing.isEmpty()) {
      return;
    }
    StatusRequest request = StatusRequest.newBuilder().addAllFailingTasks(failing).build();
    try (Credentials credentials = ProcessCredentials.load(config, ProcessCredentials.ADMIN);
        Network network =
            new Network(1).with(credentials).withSecret(ProcessCredentials.secret(config));
        GrpcClusterAdmin admin = new GrpcClusterAdmin(network)) {
      Deadline deadline = Deadline.after(REPORT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      config.grpcAddresses().values().stream()
          .map(address -> admin.status(address, request, deadline))
          .toList()
          .forEach(CompletableFuture::join);
    }
  }
}
