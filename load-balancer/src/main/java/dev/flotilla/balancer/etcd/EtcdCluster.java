package dev.flotilla.balancer.etcd;

import dev.flotilla.proto.etcd.v3.ClusterGrpc;
import dev.flotilla.proto.etcd.v3.Member;
import dev.flotilla.proto.etcd.v3.MemberListResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import io.grpc.StatusRuntimeException;

/**
 * etcd's Cluster service. It lists this balancer as the only member: clients connect to the listed
 * addresses, and the nodes do not serve etcd's API.
 */
record EtcdCluster(EtcdIdentity identity) {
  private static final String UNSUPPORTED =
      "members are added and removed with the flotilla command";

  void addTo(MethodTable methods) {
    methods.local(ClusterGrpc.getMemberListMethod(), _ -> members());
    methods.refuse(ClusterGrpc.getMemberAddMethod(), _ -> EtcdErrors.unsupported(UNSUPPORTED));
    methods.refuse(ClusterGrpc.getMemberRemoveMethod(), request -> refusal(request.getID()));
    methods.refuse(ClusterGrpc.getMemberUpdateMethod(), request -> refusal(request.getID()));
    methods.refuse(ClusterGrpc.getMemberPromoteMethod(), request -> refusal(request.getID()));
  }

  private MemberListResponse members() {
    return MemberListResponse.newBuilder()
        .setHeader(
            ResponseHeader.newBuilder()
                .setClusterId(identity.clusterId())
                .setMemberId(identity.memberId()))
        .addMembers(
            Member.newBuilder()
                .setID(identity.memberId())
                .setName("flotilla")
                .addPeerURLs(identity.clientUrl())
                .addClientURLs(identity.clientUrl()))
        .build();
  }

  private StatusRuntimeException refusal(long member) {
    return member == identity.memberId()
        ? EtcdErrors.unsupported(UNSUPPORTED)
        : EtcdErrors.memberNotFound();
  }
}
