package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.access.Level;
import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.ClusterGrpc;
import dev.flotilla.proto.etcd.v3.ElectionGrpc;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.MaintenanceGrpc;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.health.v1.HealthGrpc;
import io.grpc.MethodDescriptor;
import java.util.Map;

/**
 * The privilege that each gRPC method of the etcd API requires. Key permissions are checked
 * separately.
 */
public final class MethodLevels {
  private static final Map<String, Level> BY_SERVICE =
      Map.of(
          HealthGrpc.SERVICE_NAME, Level.ANYONE,
          KVGrpc.SERVICE_NAME, Level.USER,
          WatchGrpc.SERVICE_NAME, Level.USER,
          LeaseGrpc.SERVICE_NAME, Level.USER,
          LockGrpc.SERVICE_NAME, Level.USER,
          ElectionGrpc.SERVICE_NAME, Level.USER,
          ClusterGrpc.SERVICE_NAME, Level.OPERATE,
          MaintenanceGrpc.SERVICE_NAME, Level.OPERATE,
          AuthGrpc.SERVICE_NAME, Level.ADMIN);

  /** The methods that require a lower privilege than the rest of their service. */
  private static final Map<String, Level> BY_METHOD =
      Map.of(
          AuthGrpc.getAuthenticateMethod().getFullMethodName(),
          Level.ANYONE,
          AuthGrpc.getAuthStatusMethod().getFullMethodName(),
          Level.ANYONE,
          // With these two methods, ordinary users can read only their own account and roles.
          AuthGrpc.getUserGetMethod().getFullMethodName(),
          Level.USER,
          AuthGrpc.getRoleGetMethod().getFullMethodName(),
          Level.USER,
          ClusterGrpc.getMemberListMethod().getFullMethodName(),
          Level.ANYONE,
          MaintenanceGrpc.getStatusMethod().getFullMethodName(),
          Level.USER,
          MaintenanceGrpc.getAlarmMethod().getFullMethodName(),
          Level.USER);

  private MethodLevels() {}

  public static Level of(MethodDescriptor<?, ?> method) {
    Level exception = BY_METHOD.get(method.getFullMethodName());
    return exception == null
        ? BY_SERVICE.getOrDefault(String.valueOf(method.getServiceName()), Level.ADMIN)
        : exception;
  }
}
