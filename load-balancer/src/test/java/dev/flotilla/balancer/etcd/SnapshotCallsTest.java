package dev.flotilla.balancer.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.TestAccess;
import dev.flotilla.balancer.admission.AuditTrail;
import dev.flotilla.balancer.admission.TestGates;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.source.EtcdSnapshotFile;
import dev.flotilla.proto.access.v1.Level;
import dev.flotilla.proto.etcd.v3.MaintenanceGrpc;
import dev.flotilla.proto.etcd.v3.SnapshotRequest;
import dev.flotilla.proto.etcd.v3.SnapshotResponse;
import dev.flotilla.proto.source.v1.EtcdSnapshotHeader;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class SnapshotCallsTest {
  private final TestAccess access =
      new TestAccess(
          TestAccess.table().toBuilder()
              .addRoles(
                  TestAccess.role(
                      "all", Level.LEVEL_UNSPECIFIED, TestAccess.grant("", true, false)))
              .addUsers(TestAccess.user("saver", "operator", "all"))
              .addUsers(TestAccess.user("auditor", "all"))
              .addUsers(TestAccess.user("partial", "operator", "reader"))
              .build());
  private final Queue<String> audit = new ConcurrentLinkedQueue<>();
  private final TestEtcd etcd =
      new TestEtcd(access, TestGates.LIMITS, AuditTrail.Options.DEFAULT, audit::add);
  private final FakeCheckpoints checkpoints = etcd.host.checkpoints;

  @AfterEach
  void close() {
    await().until(() -> checkpoints.pinned.get() == 0);
    etcd.close();
  }

  private Iterator<SnapshotResponse> snapshot(String user) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), user);
    return MaintenanceGrpc.newBlockingStub(etcd.channel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
        .snapshot(SnapshotRequest.getDefaultInstance());
  }

  private static List<SnapshotResponse> all(Iterator<SnapshotResponse> stream) {
    List<SnapshotResponse> all = new ArrayList<>();
    stream.forEachRemaining(all::add);
    return all;
  }

  @Test
  void streamsAFileThatCanBeUnpackedAndAuditsIt() throws IOException {
    List<SnapshotResponse> blobs = all(snapshot("saver"));

    ByteString file = ByteString.copyFrom(blobs.stream().map(SnapshotResponse::getBlob).toList());
    assertThat(file.size() % 512).isEqualTo(32);
    assertThat(blobs.getFirst().getRemainingBytes())
        .isEqualTo(file.size() - blobs.getFirst().getBlob().size());
    assertThat(blobs.getLast().getRemainingBytes()).isZero();
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    EtcdSnapshotHeader header = EtcdSnapshotFile.unpack(file.newInput(), _ -> content);
    assertThat(header.getGroupName()).isEqualTo("etcd");
    assertThat(content.toByteArray()).hasSize(100_000).containsOnly(FakeCheckpoints.FILL);
    await()
        .until(() -> audit.stream().anyMatch(line -> line.matches(".*saver.*\"snapshot\".*\\s*")));
  }

  @Test
  void needsTheLevelOperateAndTheRightToReadAllKeys() {
    for (String user : List.of("operator", "auditor", "partial")) {
      assertThatThrownBy(() -> all(snapshot(user)))
          .hasMessage("PERMISSION_DENIED: etcdserver: permission denied");
    }
    assertThat(checkpoints.readBytes).hasValue(0);
  }

  @Test
  void worksBeforeAnUpgradeIsFinalized() {
    etcd.host.level = Levels.MINIMUM;
    assertThat(all(snapshot("saver")).getLast().getRemainingBytes()).isZero();
  }

  @Test
  void clientsThatDoNotReadHoldBackTheNodeAndAreLimitedInNumber() throws Exception {
    checkpoints.fileBytes = 1L << 40;
    try (Context.CancellableContext calls = Context.current().withCancellation()) {
      for (int i = 0; i < SnapshotCalls.MAX_CALLS; i++) {
        calls.call(() -> snapshot("saver")).next();
      }
      assertThatThrownBy(() -> all(snapshot("saver"))).hasMessageContaining("too many requests");
      assertThat(checkpoints.pinned).hasValue(SnapshotCalls.MAX_CALLS);
    }
    await().until(() -> checkpoints.pinned.get() == 0);
    assertThat(checkpoints.readBytes.get()).isLessThan(32L << 20);

    checkpoints.fileBytes = 1;
    await().ignoreExceptions().until(() -> all(snapshot("saver")).size() == 1);
  }

  @Test
  void aLostCheckpointOrALostRightEndsTheCallWithAnError() {
    checkpoints.fileBytes = 1L << 40;
    Iterator<SnapshotResponse> revoked = snapshot("saver");
    revoked.next();
    access.set(TestAccess.table());
    assertThatThrownBy(() -> all(revoked)).hasMessageContaining("permission denied");

    checkpoints.lostAfterBytes = checkpoints.readBytes.get() + (1 << 20);
    assertThatThrownBy(() -> all(snapshot("admin")))
        .hasMessage("UNAVAILABLE: etcdserver: the snapshot failed: n1 has restarted");
  }
}
