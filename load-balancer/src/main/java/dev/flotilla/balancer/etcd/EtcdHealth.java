package dev.flotilla.balancer.etcd;

import dev.flotilla.proto.health.v1.HealthCheckRequest;
import dev.flotilla.proto.health.v1.HealthCheckResponse;
import dev.flotilla.proto.health.v1.HealthCheckResponse.ServingStatus;
import dev.flotilla.proto.health.v1.HealthGrpc;
import io.grpc.Status;

/** The gRPC health service, which always reports SERVING without querying any node. */
final class EtcdHealth {
  private EtcdHealth() {}

  static void addTo(MethodTable methods) {
    methods.addLocal(HealthGrpc.getCheckMethod(), EtcdHealth::check);
    // The stream stays open, because the health protocol uses it to report later status changes.
    methods.addObserverBased(
        HealthGrpc.getWatchMethod(), (request, client) -> client.onNext(status(request)));
  }

  private static HealthCheckResponse check(HealthCheckRequest request) {
    if (!request.getService().isEmpty()) {
      throw Status.NOT_FOUND.withDescription("unknown service").asRuntimeException();
    }
    return status(request);
  }

  private static HealthCheckResponse status(HealthCheckRequest request) {
    boolean known = request.getService().isEmpty();
    return HealthCheckResponse.newBuilder()
        .setStatus(known ? ServingStatus.SERVING : ServingStatus.SERVICE_UNKNOWN)
        .build();
  }
}
