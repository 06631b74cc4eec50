package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.control.backup.BackupRecords;
import dev.flotilla.control.cluster.AdminNodeCalls;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.operations.NewGroup;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.GrpcClusterSource;
import dev.flotilla.control.source.SourceCheckpoint;
import dev.flotilla.control.source.SourceException;
import dev.flotilla.control.source.SourceException.Reason;
import dev.flotilla.control.source.WriterLease;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.admin.v1.NodeStatus;
import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.proto.raft.v1.Entry;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.Cut;
import dev.flotilla.proto.source.v1.CutGroup;
import dev.flotilla.proto.source.v1.LogPage;
import dev.flotilla.proto.source.v1.Writer;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the backup agent's gRPC access to three nodes that run in this JVM. */
@Tag("slow")
@Timeout(120)
final class BackupSourceTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final int PAGE = 1 << 20;

  @TempDir private static Path temp;

  private static final Map<Integer, NodeInstance> nodes = new TreeMap<>();
  private static final List<String> fatal = new CopyOnWriteArrayList<>();
  private static ClusterConfig file;
  private static NodeResources resources;
  private static MetaConnection meta;
  private static GrpcClusterAdmin admin;
  private static GrpcClusterSource source;
  private static int metaId;

  @BeforeAll
  static void startThreeNodes() throws IOException {
    int base = FreePorts.base();
    file =
        ClusterYaml.parse(
            "flotilla.yaml",
            """
            cluster: backed-up
            bootstrap: true
            groups:
              - {name: g1, nodes: [n1, n2, n3]}
            nodes:
              - {name: n1, grpc: "127.0.0.1:%d", http: "127.0.0.1:%d"}
              - {name: n2, grpc: "127.0.0.1:%d", http: "127.0.0.1:%d"}
              - {name: n3, grpc: "127.0.0.1:%d", http: "127.0.0.1:%d"}
            limits: {compact-entries: 100, keep-bytes: 0}
            """
                .formatted(base - 1_079, base + 1, base - 1_078, base + 2, base - 1_077, base + 3),
            temp,
            Overrides.none());
    metaId = file.meta().id();
    resources = NodeResources.create(file, file.nodes());
    for (int id = 1; id <= 3; id++) {
      start(id);
    }
    file = file.withBootstrap(false);
    meta = new MetaConnection(FileLayout.of(file), resources.network());
    admin = new GrpcClusterAdmin(resources.network());
    // The source gets one seed address and discovers the other nodes.
    source = source("backed-up");
    source.takeCut();
  }

  private static GrpcClusterSource source(String cluster) {
    return new GrpcClusterSource(
        cluster, List.of(file.node(1).grpcAddress()), resources.network(), PATIENCE);
  }

  @AfterAll
  static void stopAll() throws IOException {
    source.close();
    meta.close();
    admin.close();
    for (NodeInstance node : nodes.values()) {
      node.shutdown(0);
    }
    resources.close();
    assertThat(fatal).isEmpty();
  }

  private static void start(int id) throws IOException {
    nodes.put(
        id, new NodeInstance(file, file.node(id), resources, false, (_, why, _) -> fatal.add(why)));
  }

  private static ConditionFactory soon() {
    return await().atMost(PATIENCE).pollDelay(Duration.ZERO).ignoreExceptions();
  }

  private static NodeStatus status(int node) {
    return new AdminNodeCalls(admin)
        .status(node, file.node(node).grpcAddress())
        .join()
        .orElseThrow();
  }

  private static ReplicaStatus metaReplica(int node) {
    return status(node).getReplicasList().stream()
        .filter(replica -> replica.getGroup() == metaId)
        .findFirst()
        .orElseThrow();
  }

  private static void put(ByteString value) {
    meta.store().commit(new MetaTransaction().put("test", value)).join();
  }

  private static CutGroup metaIn(Cut cut) {
    return cut.getGroupsList().stream().filter(g -> g.getGroup() == metaId).findAny().orElseThrow();
  }

  private static void assertFails(Reason reason, String text, ThrowingCallable call) {
    assertThatExceptionOfType(SourceException.class)
        .isThrownBy(call)
        .withMessageContaining(text)
        .extracting(SourceException::reason)
        .isEqualTo(reason);
  }

  @Test
  void cutsAndTheLogGoOnWithoutTheLeaderOfMeta() throws Exception {
    try (WriterLease _ = source.acquireWriterLease("failover", "test", PATIENCE)) {
      Cut before = source.takeCut();
      int leader = soon().until(() -> metaReplica(1).getLeader(), node -> node != 0);
      nodes.remove(leader).shutdown(0);
      Cut after = source.takeCut();
      assertThat(after.getLabelMillis()).isGreaterThan(before.getLabelMillis());
      assertThat(metaIn(after).getTerm()).isGreaterThan(metaIn(before).getTerm());

      long from = metaIn(before).getIndex() + 1;
      LogPage page = source.readLog(metaId, from, PAGE);
      assertThat(page.getEntries(0).getIndex()).isEqualTo(from);
      assertThat(page.getEntriesList())
          .extracting(Entry::getIndex)
          .contains(metaIn(after).getIndex());
      start(leader);
      soon().until(() -> metaReplica(leader).getLeader() != 0);
    }
  }

  @Test
  void aCheckpointIsReadInPartsAndDeletedWhenItIsClosed() throws Exception {
    Random random = new Random(1);
    for (int i = 0; i < 6; i++) {
      byte[] value = new byte[400_000];
      random.nextBytes(value);
      put(ByteString.copyFrom(value));
    }
    long written = metaIn(source.takeCut()).getIndex();
    SourceCheckpoint checkpoint = source.checkpoint(metaId, 0);
    int node = checkpoint.description().getNode();
    assertThat(checkpoint.description().getIndex()).isGreaterThanOrEqualTo(written);
    List<SourceCheckpoint.Part> parts = checkpoint.parts(1_500_000);
    assertThat(parts.stream().mapToLong(SourceCheckpoint.Part::length).sum())
        .isGreaterThan(2_400_000);
    for (SourceCheckpoint.Part part : parts) {
      byte[] bytes = checkpoint.read(part).readAllBytes();
      assertThat(bytes).hasSize(part.length());
      assertThat(checkpoint.sha256(part).toByteArray())
          .isEqualTo(MessageDigest.getInstance("SHA-256").digest(bytes));
    }
    assertFails(
        Reason.REFUSED,
        "within a file",
        () -> checkpoint.sha256(new SourceCheckpoint.Part("../../IDENTITY", 0, 1)));

    checkpoint.close();
    assertThat(file.node(node).directory().resolve("checkpoints")).isEmptyDirectory();
    assertFails(Reason.CHECKPOINT_LOST, "released", () -> checkpoint.sha256(parts.getFirst()));
    int other = node % 3 + 1;
    try (SourceCheckpoint second = source.checkpoint(metaId, other)) {
      assertThat(second.description().getNode()).isEqualTo(other);
    }
  }

  @Test
  void aTargetHasOneWriterAndEveryNodeShowsWhatItHasLeft() throws Exception {
    long label = source.takeCut().getLabelMillis() - 3_600_000;
    long generation;
    try (WriterLease first = source.acquireWriterLease("/backups", "the first", PATIENCE)) {
      generation = first.record().getGeneration();
      assertFails(
          Reason.LEASE_TAKEN,
          "the first",
          () -> source.acquireWriterLease("/backups", "second", PATIENCE));
      source.acquireWriterLease("/elsewhere", "second", PATIENCE).close();
      first.report(ArchiveProgress.newBuilder().setRestorableMillis(label).build());
      first.check();
    }
    try (WriterLease second = source.acquireWriterLease("/backups", "second", PATIENCE)) {
      assertThat(second.record().getGeneration()).isNotZero().isEqualTo(generation);
    }
    for (int node : nodes.keySet()) {
      soon().until(() -> status(node).getBackup().getRestorableMillis() == label);
      assertThat(status(node).getBackup().getRestorableAgeMillis())
          .isBetween(3_590_000L, 3_900_000L);
    }
    assertThat(StatusMeters.scrape(status(1)))
        .containsPattern("flotilla_backup_restorable_age_seconds\\S* 3[5-9]\\d\\d")
        .containsPattern("flotilla_backup_age_seconds\\S* \\+Inf");
  }

  @Test
  void everyReplicaKeepsTheLogForAWriterAndCompactsItAfterwards() throws Exception {
    long from;
    try (WriterLease lease = source.acquireWriterLease("slow", "test", PATIENCE)) {
      // The spooled bytes show when a node has seen this report.
      lease.report(ArchiveProgress.newBuilder().setSpooledBytes(7).build());
      for (int node : nodes.keySet()) {
        soon().until(() -> status(node).getBackup().getSpooledBytes() == 7);
      }
      from = metaIn(source.takeCut()).getIndex();
      for (int i = 0; i < 320; i++) {
        put(ByteString.EMPTY);
      }
      for (int node : nodes.keySet()) {
        assertThat(metaReplica(node).getFirstIndex()).isLessThanOrEqualTo(from);
      }
      assertThat(source.readLog(metaId, from, PAGE).getEntriesCount()).isGreaterThan(320);
    }
    soon()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          put(ByteString.EMPTY);
          return nodes.keySet().stream().allMatch(node -> metaReplica(node).getFirstIndex() > from);
        });
    assertFails(Reason.COMPACTED, "compacted", () -> source.readLog(metaId, from, PAGE));
  }

  @Test
  void aCutHasAGroupFromItsAdditionOn() throws Exception {
    assertThat(source.takeCut().getGroupsList())
        .extracting(CutGroup::getName)
        .doesNotContain("events");
    new ClusterOperations(
            StateStore.backedBy(meta.store()), new AdminNodeCalls(admin), System::currentTimeMillis)
        .addGroup(
            new NewGroup("events", "mvcc", 0, List.of("n1", "n2", "n3")), ChangeOptions.DEFAULT)
        .join();
    CutGroup added =
        source.takeCut().getGroupsList().stream()
            .filter(group -> group.getName().equals("events"))
            .findAny()
            .orElseThrow();
    assertThat(added.hasStateHash()).isTrue();
    assertThat(source.readLog(added.getGroup(), 1, PAGE).getEntriesList()).isNotEmpty();
  }

  @Test
  void aLeaseRenewsItselfUntilItsRecordIsGone() throws Exception {
    try (WriterLease lease = source.acquireWriterLease("renewed", "test", Duration.ofSeconds(1))) {
      long first = lease.record().getTargetsOrThrow("renewed").getWriter().getExpiresAtMillis();
      soon().until(() -> writerOf("renewed").getExpiresAtMillis() > first);
      meta.store().commit(new MetaTransaction().delete(BackupRecords.KEY)).join();
      soon().untilAsserted(() -> assertFails(Reason.LEASE_LOST, "has passed", lease::check));
    }
  }

  private static Writer writerOf(String target) throws SourceException {
    return source.readBackupRecord().getRecord().getTargetsOrThrow(target).getWriter();
  }

  @Test
  void mistakesAreRefusedAtOnce() {
    assertFails(Reason.NO_SUCH_GROUP, "no group 77", () -> source.readLog(77, 1, PAGE));
    assertFails(Reason.NO_SUCH_GROUP, "no group 77", () -> source.checkpoint(77, 0));
    assertFails(Reason.REFUSED, "expected an index", () -> source.readLog(metaId, 0, PAGE));
    assertFails(
        Reason.REFUSED,
        "ten minutes",
        () -> source.acquireWriterLease("t", "n", Duration.ofDays(1)));
    try (ClusterSource other = source("another")) {
      assertFails(Reason.REFUSED, "belongs to the cluster backed-up", other::takeCut);
    }
  }

  @Test
  void theAgeIsThatOfTheServiceThatHasStoppedUntilItsTargetIsRetired() throws Exception {
    long now = source.takeCut().getLabelMillis();
    Map<String, Long> labels = Map.of("/dead", now - 7_200_000, "/alive", now);
    for (Map.Entry<String, Long> target : labels.entrySet()) {
      try (WriterLease lease = source.acquireWriterLease(target.getKey(), "a service", PATIENCE)) {
        lease.report(
            ArchiveProgress.newBuilder()
                .setContinuous(true)
                .setRestorableMillis(target.getValue())
                .build());
      }
    }
    soon().until(() -> status(1).getBackup().getRestorableMillis() == now - 7_200_000);
    assertThat(StatusMeters.scrape(status(1)))
        .containsPattern("backup_target_restorable_age_seconds\\S*\"/dead\"\\S* 7[23]\\d\\d")
        .containsPattern("backup_target_age_limit_seconds\\S*\"/alive\"\\S* 60");

    source.retire("/dead");
    soon().until(() -> status(1).getBackup().getRestorableMillis() == now);
    source.retire("/alive");
  }
}
