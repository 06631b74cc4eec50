package dev.flotilla.balancer.etcd;

import dev.flotilla.proto.etcd.v3.ClusterGrpc;
import dev.flotilla.proto.etcd.v3.Member;
import dev.flotilla.proto.etcd.v3.MemberListResponse;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.stream.Stream;

/**
 * etcd's Cluster service. Its members are the live balancers: clients connect to the listed
 * addresses, and the nodes do not serve etcd's API.
 */
record EtcdCluster(EtcdIdentity identity, HostCluster host) {
  private static final String UNSUPPORTED =
      "members are added and removed with the flotilla command";

  void addTo(MethodTable methods) {
    methods.addLocal(ClusterGrpc.getMemberListMethod(), _ -> memberList());
    methods.addFailing(ClusterGrpc.getMemberAddMethod(), _ -> EtcdErrors.unsupported(UNSUPPORTED));
    methods.addFailing(ClusterGrpc.getMemberRemoveMethod(), request -> refusal(request.getID()));
    methods.addFailing(ClusterGrpc.getMemberUpdateMethod(), request -> refusal(request.getID()));
    methods.addFailing(ClusterGrpc.getMemberPromoteMethod(), request -> refusal(request.getID()));
  }

  /** Returns the members, sorted by client URL. */
  List<EtcdIdentity> members() {
    return Stream.concat(Stream.of(identity.clientUrl()), host.clientUrls().stream())
        .distinct()
        .sorted()
        .map(url -> EtcdIdentity.of(identity.clusterId(), url))
        .toList();
  }

  boolean isMember(long id) {
    return members().stream().anyMatch(member -> member.memberId() == id);
  }

  /**
   * Returns the id of the member that is reported as the leader. Balancers have no leader, but
   * tools expect all members to report the same one.
   */
  long leader() {
    return members().getFirst().memberId();
  }

  private MemberListResponse memberList() {
    MemberListResponse.Builder list =
        MemberListResponse.newBuilder()
            .setHeader(
                ResponseHeader.newBuilder()
                    .setClusterId(identity.clusterId())
                    .setMemberId(identity.memberId()));
    List<EtcdIdentity> members = members();
    for (EtcdIdentity member : members) {
      list.addMembers(
          Member.newBuilder()
              .setID(member.memberId())
              .setName(
                  members.size() == 1
                      ? "flotilla"
                      : "flotilla-" + Long.toHexString(member.memberId()))
              .addPeerURLs(member.clientUrl())
              .addClientURLs(member.clientUrl()));
    }
    return list.build();
  }

  private StatusRuntimeException refusal(long member) {
    return isMember(member) ? EtcdErrors.unsupported(UNSUPPORTED) : EtcdErrors.memberNotFound();
  }
}
