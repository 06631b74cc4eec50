package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.access.Privilege;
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
 * The {@link Privilege} that each gRPC method of the etcd API requires. Key permissions are checked
 * separately.
 */
public final class MethodPrivileges {
  private static final Map<String, Privilege> BY_SERVICE =
      Map.of(
          HealthGrpc.SERVICE_NAME, Privilege.ANYONE,
          KVGrpc.SERVICE_NAME, Privilege.USER,
          WatchGrpc.SERVICE_NAME, Privilege.USER,
          LeaseGrpc.SERVICE_NAME, Privilege.USER,
          LockGrpc.SERVICE_NAME, Privilege.USER,
          ElectionGrpc.SERVICE_NAME, Privilege.USER,
          ClusterGrpc.SERVICE_NAME, Privilege.OPERATE,
          MaintenanceGrpc.SERVICE_NAME, Privilege.OPERATE,
          AuthGrpc.SERVICE_NAME, Privilege.ADMIN);

  /** The methods that require a lower privilege than the rest of their service. */
  private static final Map<String, Privilege> BY_METHOD =
      Map.of(
          AuthGrpc.getAuthenticateMethod().getFullMethodName(),
          Privilege.ANYONE,
          AuthGrpc.getAuthStatusMethod().getFullMethodName(),
          Privilege.ANYONE,
          // With these two methods, users without ADMIN can read only their own account and roles.
          AuthGrpc.getUserGetMethod().getFullMethodName(),
          Privilege.USER,
          AuthGrpc.getRoleGetMethod().getFullMethodName(),
          Privilege.USER,
          ClusterGrpc.getMemberListMethod().getFullMethodName(),
          Privilege.ANYONE,
          MaintenanceGrpc.getStatusMethod().getFullMethodName(),
          Privilege.USER,
          MaintenanceGrpc.getAlarmMethod().getFullMethodName(),
          Privilege.USER);

  private MethodPrivileges() {}

  public static Privilege of(MethodDescriptor<?, ?> method) {
    Privilege override = BY_METHOD.get(method.getFullMethodName());
    return override == null
        ? BY_SERVICE.getOrDefault(String.valueOf(method.getServiceName()), Privilege.ADMIN)
        : override;
  }
}
