package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.etcd.v3.AuthGrpc;
import dev.flotilla.proto.etcd.v3.AuthRoleGetRequest;
import dev.flotilla.proto.etcd.v3.AuthRoleGrantPermissionRequest;
import dev.flotilla.proto.etcd.v3.AuthRoleRevokePermissionRequest;
import dev.flotilla.proto.etcd.v3.AuthUserChangePasswordRequest;
import dev.flotilla.proto.etcd.v3.AuthenticateRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrantRequest;
import dev.flotilla.proto.etcd.v3.LeaseGrpc;
import dev.flotilla.proto.etcd.v3.LeaseTimeToLiveRequest;
import dev.flotilla.proto.etcd.v3.Permission;
import dev.flotilla.proto.etcd.v3.Permission.Type;
import dev.flotilla.proto.etcd.v3.WatchCreateRequest;
import dev.flotilla.proto.etcd.v3.WatchGrpc;
import dev.flotilla.proto.etcd.v3.WatchRequest;
import dev.flotilla.proto.etcd.v3.WatchResponse;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What is granted through etcd's API, and a login there, open nothing but that keyspace. */
final class EtcdGrantScopeTest {
  private final TestAccess access = new TestAccess();
  private final TestEtcd etcd = new TestEtcd(access);
  private final AuthGrpc.AuthBlockingStub admin =
      AuthGrpc.newBlockingStub(etcd.channel).withInterceptors(token("admin"));

  @AfterEach
  void close() {
    etcd.close();
  }

  private static ClientInterceptor token(String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return MetadataUtils.newAttachHeadersInterceptor(headers);
  }

  private static ByteString key(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static Permission permission(Type type, String prefix) {
    return Permission.newBuilder()
        .setPermType(type)
        .setKey(key(prefix))
        .setRangeEnd(KeyInterval.afterPrefix(key(prefix)))
        .build();
  }

  private void grant(Type type, String prefix) {
    admin.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName("reader")
            .setPerm(permission(type, prefix))
            .build());
  }

  private void revoke(String prefix) {
    admin.roleRevokePermission(
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole("reader")
            .setKey(key(prefix))
            .setRangeEnd(KeyInterval.afterPrefix(key(prefix)))
            .build());
  }

  private List<Permission> listed() {
    return admin.roleGet(AuthRoleGetRequest.newBuilder().setRole("reader").build()).getPermList();
  }

  private void read(String token, String name) {
    etcd.kv
        .withInterceptors(token(token))
        .range(RangeRequest.newBuilder().setKey(key(name)).build());
  }

  private void write(String name, long lease) {
    etcd.kv
        .withInterceptors(token("reader"))
        .put(PutRequest.newBuilder().setKey(key(name)).setLease(lease).build());
  }

  private Permissions onShardedKeys() {
    return access.current().permissions(access.current().identify("reader").orElseThrow());
  }

  @Test
  void aLoginWithAPasswordWorksOnlyAtEtcdsPort() {
    admin.userChangePassword(
        AuthUserChangePasswordRequest.newBuilder().setName("reader").setPassword("p").build());
    String login =
        admin
            .authenticate(
                AuthenticateRequest.newBuilder().setName("reader").setPassword("p").build())
            .getToken();

    read(login, "app/a");
    AccessRules rules = access.current();
    String basic = Base64.getEncoder().encodeToString(key("reader:" + login).toByteArray());
    for (String authorization : List.of(login, "Bearer " + login, "Basic " + basic)) {
      assertThat(etcd.gate.access().identify(rules, authorization)).isEmpty();
    }
  }

  @Test
  void aNewGrantCoversTheKeysLeasesAndWatchesOfItsKeyspaceOnly() throws InterruptedException {
    grant(Type.READWRITE, "jobs/");

    assertThat(onShardedKeys().mayRead(key("jobs/1"))).isFalse();
    assertThat(onShardedKeys().mayWrite(key("jobs/1"))).isFalse();
    assertThat(listed())
        .containsExactly(permission(Type.READ, "app/"), permission(Type.READWRITE, "jobs/"));
    var leases = LeaseGrpc.newBlockingStub(etcd.channel).withInterceptors(token("reader"));
    long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    write("jobs/1", lease);
    Received<WatchRequest, WatchResponse> watch = new Received<>();
    WatchGrpc.newStub(etcd.channel)
        .withInterceptors(token("reader"))
        .watch(watch)
        .onNext(
            WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(key("jobs/2")))
                .build());
    assertThat(watch.next().getCanceled()).isFalse();
    write("jobs/2", lease);
    assertThat(watch.next().getEventsCount()).isOne();
    watch.hangUp();
    var withKeys = LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
    assertThat(leases.leaseTimeToLive(withKeys).getKeysCount()).isEqualTo(2);

    revoke("jobs/");
    assertThatThrownBy(() -> read("reader", "jobs/1")).hasMessageContaining("permission denied");
  }

  @Test
  void anExistingGrantKeepsItsScopeButDoesNotGrow() {
    grant(Type.READWRITE, "app/");
    write("app/a", 0);
    assertThat(onShardedKeys().mayRead(key("app/a"))).isTrue();
    assertThat(onShardedKeys().mayWrite(key("app/a"))).isFalse();
    assertThat(listed()).containsExactly(permission(Type.READWRITE, "app/"));

    grant(Type.WRITE, "app/");
    assertThatThrownBy(() -> read("reader", "app/a")).hasMessageContaining("permission denied");
    assertThat(listed()).containsExactly(permission(Type.WRITE, "app/"));
  }

  @Test
  void beforeFinalizeRightsCanBeRepeatedAndRevokedButNotAdded() {
    etcd.host.level = Levels.MINIMUM;
    AccessTable before = access.current().table();

    assertThatThrownBy(() -> grant(Type.READ, "jobs/"))
        .hasMessageContaining("flotilla upgrade finalize");
    grant(Type.READ, "app/");
    assertThat(access.current().table()).isEqualTo(before);
    revoke("app/");
    assertThat(listed()).isEmpty();
  }
}
