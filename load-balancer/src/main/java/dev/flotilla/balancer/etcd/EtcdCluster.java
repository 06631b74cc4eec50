package dev.flotilla.balancer.etcd;

import dev.flotilla.proto.etcd.v3.ClusterGrpc;
import dev.flotilla.proto.etcd.v3.Member;
import dev.flotilla.proto.etcd.v3.MemberAddRequest;
import dev.flotilla.proto.etcd.v3.MemberAddResponse;
import dev.flotilla.proto.etcd.v3.MemberListRequest;
import dev.flotilla.proto.etcd.v3.MemberListResponse;
import dev.flotilla.proto.etcd.v3.MemberPromoteRequest;
import dev.flotilla.proto.etcd.v3.MemberPromoteResponse;
import dev.flotilla.proto.etcd.v3.MemberRemoveRequest;
import dev.flotilla.proto.etcd.v3.MemberRemoveResponse;
import dev.flotilla.proto.etcd.v3.MemberUpdateRequest;
import dev.flotilla.proto.etcd.v3.MemberUpdateResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import io.grpc.stub.StreamObserver;

/**
 * etcd's Cluster service. It lists this balancer as the only member: clients connect to the listed
 * addresses, and the nodes do not serve etcd's API.
 */
final class EtcdCluster extends ClusterGrpc.ClusterImplBase {
  private static final String UNSUPPORTED =
      "members are added and removed with the flotilla command";

  private final EtcdIdentity identity;

  EtcdCluster(EtcdIdentity identity) {
    this.identity = identity;
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> client) {
    UnaryResponse.send(
        MemberListResponse.newBuilder()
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
            .build(),
        client);
  }

  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> client) {
    client.onError(EtcdErrors.unsupported(UNSUPPORTED));
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> client) {
    refuse(request.getID(), client);
  }

  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> client) {
    refuse(request.getID(), client);
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> client) {
    refuse(request.getID(), client);
  }

  private void refuse(long member, StreamObserver<?> client) {
    client.onError(
        member == identity.memberId()
            ? EtcdErrors.unsupported(UNSUPPORTED)
            : EtcdErrors.memberNotFound());
  }
}
