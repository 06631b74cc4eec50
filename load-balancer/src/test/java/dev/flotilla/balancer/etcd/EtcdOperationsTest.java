package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.balancer.etcd.LocalKeyspace.Trouble;
import dev.flotilla.proto.etcd.v3.AlarmMember;
import dev.flotilla.proto.etcd.v3.AlarmRequest;
import dev.flotilla.proto.etcd.v3.AlarmResponse;
import dev.flotilla.proto.etcd.v3.AlarmType;
import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.AuthUserListRequest;
import dev.flotilla.proto.etcd.v3.AuthenticateRequest;
import dev.flotilla.proto.etcd.v3.ClusterGrpc;
import dev.flotilla.proto.etcd.v3.HashKVRequest;
import dev.flotilla.proto.etcd.v3.MaintenanceGrpc;
import dev.flotilla.proto.etcd.v3.Member;
import dev.flotilla.proto.etcd.v3.MemberListRequest;
import dev.flotilla.proto.etcd.v3.MemberRemoveRequest;
import dev.flotilla.proto.etcd.v3.MigrationGrpc;
import dev.flotilla.proto.etcd.v3.StatusRequest;
import dev.flotilla.proto.etcd.v3.StatusResponse;
import dev.flotilla.proto.health.v1.HealthCheckRequest;
import dev.flotilla.proto.health.v1.HealthCheckResponse.ServingStatus;
import dev.flotilla.proto.health.v1.HealthGrpc;
import dev.flotilla.proto.mvcc.v1.RaiseRevision;
import io.grpc.StatusRuntimeException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the administrative RPCs of the etcd port, such as status, members, alarms and health. */
final class EtcdOperationsTest {
  private final TestEtcd etcd = new TestEtcd();
  private final MaintenanceGrpc.MaintenanceBlockingStub maintenance =
      MaintenanceGrpc.newBlockingStub(etcd.channel);

  @AfterEach
  void close() {
    etcd.close();
  }

  @Test
  void theStatusNamesAMemberOfTheListAsLeader() {
    StatusResponse status = maintenance.status(StatusRequest.getDefaultInstance());
    Member member =
        ClusterGrpc.newBlockingStub(etcd.channel)
            .memberList(MemberListRequest.getDefaultInstance())
            .getMembers(0);

    assertThat(status.getLeader()).isEqualTo(member.getID()).isNotZero();
    assertThat(status.getHeader().getRevision()).isEqualTo(1);
    assertThat(status.getRaftIndex()).isPositive();
    assertThat(status.getDbSize()).isPositive();
    assertThat(status.getErrorsList()).isEmpty();
    assertThat(member.getClientURLsList()).containsExactly("http://127.0.0.1:2379");
  }

  @Test
  void theStatusSaysWhenThereIsNoLeader() {
    etcd.keyspace.trouble(Trouble.NO_LEADER);

    StatusResponse status = maintenance.status(StatusRequest.getDefaultInstance());

    assertThat(status.getErrorsList()).containsExactly("etcdserver: no leader");
    assertThat(status.getLeader()).isZero();
  }

  @Test
  void equalContentsHaveEqualHashes() {
    int empty = maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHash();
    etcd.put("a", "1");
    int one = maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHash();

    assertThat(one).isNotEqualTo(empty);
    assertThat(maintenance.hashKV(HashKVRequest.newBuilder().setRevision(2).build()).getHash())
        .isEqualTo(one);
    assertThat(maintenance.alarm(AlarmRequest.getDefaultInstance()))
        .isEqualTo(AlarmResponse.getDefaultInstance());
  }

  @Test
  void withoutUsersAuthenticationIsOff() {
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(etcd.channel);

    assertThat(auth.userList(AuthUserListRequest.getDefaultInstance()).getUsersList()).isEmpty();
    assertThatThrownBy(() -> auth.authenticate(AuthenticateRequest.getDefaultInstance()))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessage("FAILED_PRECONDITION: etcdserver: authentication is not enabled");
  }

  @Test
  void anUnknownMemberIsNotFound() {
    MemberRemoveRequest remove = MemberRemoveRequest.newBuilder().setID(12_345).build();

    assertThatThrownBy(() -> ClusterGrpc.newBlockingStub(etcd.channel).memberRemove(remove))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessage("NOT_FOUND: etcdserver: member not found");
  }

  @Test
  void theServerIsHealthy() {
    assertThat(
            HealthGrpc.newBlockingStub(etcd.channel)
                .check(HealthCheckRequest.getDefaultInstance())
                .getStatus())
        .isEqualTo(ServingStatus.SERVING);
  }

  @Test
  void allLiveBalancersAreMembersAndOneOfThemIsTheLeader() {
    etcd.host.clientUrls =
        List.of("http://127.0.0.1:2479", "http://127.0.0.1:2279", "http://127.0.0.1:2479");

    List<Member> members =
        ClusterGrpc.newBlockingStub(etcd.channel)
            .memberList(MemberListRequest.getDefaultInstance())
            .getMembersList();
    StatusResponse status = maintenance.status(StatusRequest.getDefaultInstance());

    assertThat(members)
        .flatExtracting(Member::getClientURLsList)
        .containsExactly("http://127.0.0.1:2279", "http://127.0.0.1:2379", "http://127.0.0.1:2479");
    assertThat(status.getHeader().getMemberId()).isEqualTo(members.get(1).getID());
    assertThat(status.getLeader()).isEqualTo(members.getFirst().getID());
  }

  @Test
  void aFullDiskIsAnAlarm() {
    etcd.host.diskFull = true;

    assertThat(maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarmsList())
        .extracting(AlarmMember::getAlarm)
        .containsExactly(AlarmType.NOSPACE);
    assertThat(maintenance.status(StatusRequest.getDefaultInstance()).getErrors(0))
        .contains("alarm:NOSPACE");
  }

  @Test
  void theRevisionIsRaised() {
    MigrationGrpc.MigrationBlockingStub migration = MigrationGrpc.newBlockingStub(etcd.channel);
    RaiseRevision raise = RaiseRevision.newBuilder().setRevision(5_014).build();

    assertThat(migration.raiseRevision(raise).getHeader().getRevision()).isEqualTo(5_014);
  }
}
