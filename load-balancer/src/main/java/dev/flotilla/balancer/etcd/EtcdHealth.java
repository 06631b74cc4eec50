package dev.flotilla.balancer.etcd;

import dev.flotilla.proto.health.v1.HealthCheckRequest;
import dev.flotilla.proto.health.v1.HealthCheckResponse;
import dev.flotilla.proto.health.v1.HealthCheckResponse.ServingStatus;
import dev.flotilla.proto.health.v1.HealthGrpc;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

/** The gRPC health service. Always reports the server as SERVING. */
final class EtcdHealth extends HealthGrpc.HealthImplBase {
  @Override
  public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> client) {
    if (request.getService().isEmpty()) {
      UnaryResponse.send(status(ServingStatus.SERVING), client);
    } else {
      client.onError(Status.NOT_FOUND.withDescription("unknown service").asRuntimeException());
    }
  }

  /** The stream stays open, because the answer could change. */
  @Override
  public void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> client) {
    client.onNext(
        status(
            request.getService().isEmpty()
                ? ServingStatus.SERVING
                : ServingStatus.SERVICE_UNKNOWN));
  }

  private static HealthCheckResponse status(ServingStatus status) {
    return HealthCheckResponse.newBuilder().setStatus(status).build();
  }
}
