package dev.flotilla.balancer.etcd.server;

import static java.util.Map.entry;

import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.ClusterGrpc;
import dev.flotilla.proto.etcd.v3.ElectionGrpc;
import dev.flotilla.proto.etcd.v3.KVGrpc;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LockGrpc;
import dev.flotilla.proto.etcd.v3.MaintenanceGrpc;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;

/** Maps the paths of etcd's JSON gateway to gRPC methods. */
final class JsonPaths {
  static final String PREFIX = "/v3/";

  /** The accepted path prefixes. Clients of etcd 3.3 use {@code /v3beta/}. */
  static final List<String> PREFIXES = List.of(PREFIX, "/v3beta/");

  /** The gRPC methods, keyed by the path without {@link #PREFIX}. */
  static final Map<String, MethodDescriptor<?, ?>> METHODS =
      Map.ofEntries(
          entry("kv/range", KVGrpc.getRangeMethod()),
          entry("kv/put", KVGrpc.getPutMethod()),
          entry("kv/deleterange", KVGrpc.getDeleteRangeMethod()),
          entry("kv/txn", KVGrpc.getTxnMethod()),
          entry("kv/compaction", KVGrpc.getCompactMethod()),
          entry("watch", WatchGrpc.getWatchMethod()),
          entry("lease/grant", LeaseGrpc.getLeaseGrantMethod()),
          entry("lease/keepalive", LeaseGrpc.getLeaseKeepAliveMethod()),
          entry("lease/revoke", LeaseGrpc.getLeaseRevokeMethod()),
          entry("lease/timetolive", LeaseGrpc.getLeaseTimeToLiveMethod()),
          entry("lease/leases", LeaseGrpc.getLeaseLeasesMethod()),
          entry("kv/lease/revoke", LeaseGrpc.getLeaseRevokeMethod()),
          entry("kv/lease/timetolive", LeaseGrpc.getLeaseTimeToLiveMethod()),
          entry("kv/lease/leases", LeaseGrpc.getLeaseLeasesMethod()),
          entry("cluster/member/add", ClusterGrpc.getMemberAddMethod()),
          entry("cluster/member/remove", ClusterGrpc.getMemberRemoveMethod()),
          entry("cluster/member/update", ClusterGrpc.getMemberUpdateMethod()),
          entry("cluster/member/list", ClusterGrpc.getMemberListMethod()),
          entry("cluster/member/promote", ClusterGrpc.getMemberPromoteMethod()),
          entry("maintenance/alarm", MaintenanceGrpc.getAlarmMethod()),
          entry("maintenance/status", MaintenanceGrpc.getStatusMethod()),
          entry("maintenance/defragment", MaintenanceGrpc.getDefragmentMethod()),
          entry("maintenance/hash", MaintenanceGrpc.getHashKVMethod()),
          entry("maintenance/hashkv", MaintenanceGrpc.getHashKVMethod()),
          entry("maintenance/snapshot", MaintenanceGrpc.getSnapshotMethod()),
          entry("maintenance/transfer-leadership", MaintenanceGrpc.getMoveLeaderMethod()),
          entry("auth/enable", AuthGrpc.getAuthEnableMethod()),
          entry("auth/disable", AuthGrpc.getAuthDisableMethod()),
          entry("auth/status", AuthGrpc.getAuthStatusMethod()),
          entry("auth/authenticate", AuthGrpc.getAuthenticateMethod()),
          entry("auth/user/add", AuthGrpc.getUserAddMethod()),
          entry("auth/user/get", AuthGrpc.getUserGetMethod()),
          entry("auth/user/list", AuthGrpc.getUserListMethod()),
          entry("auth/user/delete", AuthGrpc.getUserDeleteMethod()),
          entry("auth/user/changepw", AuthGrpc.getUserChangePasswordMethod()),
          entry("auth/user/grant", AuthGrpc.getUserGrantRoleMethod()),
          entry("auth/user/revoke", AuthGrpc.getUserRevokeRoleMethod()),
          entry("auth/role/add", AuthGrpc.getRoleAddMethod()),
          entry("auth/role/get", AuthGrpc.getRoleGetMethod()),
          entry("auth/role/list", AuthGrpc.getRoleListMethod()),
          entry("auth/role/delete", AuthGrpc.getRoleDeleteMethod()),
          entry("auth/role/grant", AuthGrpc.getRoleGrantPermissionMethod()),
          entry("auth/role/revoke", AuthGrpc.getRoleRevokePermissionMethod()),
          entry("lock/lock", LockGrpc.getLockMethod()),
          entry("lock/unlock", LockGrpc.getUnlockMethod()),
          entry("election/campaign", ElectionGrpc.getCampaignMethod()),
          entry("election/proclaim", ElectionGrpc.getProclaimMethod()),
          entry("election/leader", ElectionGrpc.getLeaderMethod()),
          entry("election/observe", ElectionGrpc.getObserveMethod()),
          entry("election/resign", ElectionGrpc.getResignMethod()));

  private JsonPaths() {}
}
