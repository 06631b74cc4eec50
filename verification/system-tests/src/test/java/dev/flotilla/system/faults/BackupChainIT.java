package dev.flotilla.system.faults;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.storage.DirectoryTarget;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.meta.MetaConnection;
import dev.flotilla.common.net.Network;
import dev.flotilla.control.cluster.AdminNodeCalls;
import dev.flotilla.control.cluster.GrpcClusterAdmin;
import dev.flotilla.control.operations.ChangeOptions;
import dev.flotilla.control.operations.ClusterOperations;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.GrpcClusterSource;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.source.v1.ArchiveProgress;
import dev.flotilla.proto.source.v1.TargetRecord;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A client writes 1, 2, 3, ... to keys of different groups and both keyspaces while {@code backup
 * run} works, nodes are killed, slots move and clocks are hours apart. Every cut must restore to a
 * gapless prefix. {@code -Dflotilla.chain.rounds=N} adds rounds that kill every node and the agent.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class BackupChainIT {
  private static final int ROUNDS = Integer.getInteger("flotilla.chain.rounds", 0);
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @TempDir private Path temp;

  private Network network;
  private SkewedCluster cluster;
  private ClusterSource source;
  private FlotillaClient client;
  private ChainWriter chain;
  private ServerProcess agent;

  @Test
  void everyCutRestoresToAGaplessPrefix(TestReporter figures) throws Exception {
    assumeTrue(HostTools.fakeTime().isPresent(), "needs libfaketime");
    Path storage = Files.createDirectory(temp.resolve("storage"));
    mount(storage);
    try (SkewedCluster nodes = new SkewedCluster(temp.resolve("cluster"), target());
        Network connections = SuiteSecurity.adminNetwork();
        ClusterSource view = new GrpcClusterSource("chain", nodes.addresses(), connections)) {
      cluster = nodes;
      network = connections;
      source = view;
      try {
        run(storage);
      } catch (Exception | AssertionError e) {
        throw new AssertionError(e + "\n" + nodes.printed(), e);
      }
    }
    check(
        new Archive(new ObjectStore(new DirectoryTarget(target()), null), OrderedExecutor.SERIAL),
        figures);
  }

  private Path target() {
    return temp.resolve("mounted").resolve("backups");
  }

  /** Atomically points the symbolic link in the target's path at the given storage. */
  private void mount(Path storage) throws IOException {
    Files.move(
        Files.createSymbolicLink(temp.resolve("next"), storage),
        temp.resolve("mounted"),
        ATOMIC_MOVE);
  }

  private void run(Path storage) throws Exception {
    cluster.nodes().forEach(ServerProcess::start);
    await("a first cut", () -> source.takeCut().getGroupsCount() == 5);
    agent = cluster.agent;
    agent.start();
    try (FlotillaClient connected =
            SuiteSecurity.client(cluster.addresses().toArray(String[]::new)).connect();
        ChainWriter writer = new ChainWriter(connected, source)) {
      client = connected.withTimeout(PATIENCE);
      chain = writer;
      awaitRestorable("the first backup");

      cluster.makeLeader("meta", 2, PATIENCE);
      cluster.node(2).kill();
      awaitRestorable("the loss of the coordinator");
      cluster.node(2).start();
      await("n2 answers", () -> !Double.isNaN(cluster.metric(2, "backup_gaps")));

      moveSlots(2);
      for (int round = 0; round < ROUNDS; round++) {
        killEverything(round);
      }
      overrunTheLog(storage);
    }
  }

  private static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptionsMatching(e -> e instanceof IOException || e instanceof CompletionException)
        .until(condition);
  }

  private ArchiveProgress progress() throws IOException {
    return source.readBackupRecord().getRecord().getTargetsMap().values().stream()
        .map(TargetRecord::getProgress)
        .findAny()
        .orElse(ArchiveProgress.getDefaultInstance());
  }

  /** Waits for more writes, and then for a restorable cut after them. */
  private void awaitRestorable(String after) {
    int wanted = chain.acknowledged() + 30;
    await(
        "a restorable cut after " + after,
        () -> chain.acknowledgedBefore(progress().getRestorableMillis()) >= wanted);
  }

  private void moveSlots(int weightOfG1) throws IOException {
    try (MetaConnection meta = new MetaConnection(FileLayout.of(cluster.config()), network);
        GrpcClusterAdmin admin = new GrpcClusterAdmin(network)) {
      StateStore store = StateStore.backedBy(meta.store());
      ClusterOperations operations =
          new ClusterOperations(store, new AdminNodeCalls(admin), System::currentTimeMillis);
      long epoch = source.layout().getEpoch();
      // Repeated if meta changes its leader meanwhile.
      await(
          "a new weight",
          () -> operations.setWeight("g1", weightOfG1, ChangeOptions.DEFAULT).join() != null);
      await(
          "the end of the moves",
          () -> {
            ClusterState state = store.read().join();
            return state.slots().epoch() > epoch
                && state.slots().owners().equals(state.desiredSlots().owners());
          });
    }
    awaitRestorable("a move");
  }

  private void killEverything(int round) throws IOException {
    for (int node : List.of(3, 1, 2)) {
      cluster.node(node).kill();
      cluster.node(node).start();
      await("n" + node + " answers", () -> !Double.isNaN(cluster.metric(node, "backup_gaps")));
      awaitRestorable("a restart of n" + node);
    }
    agent.kill();
    agent.start();
    moveSlots(1 + round % 2);
  }

  /**
   * Breaks the target and suspends the agent while writes force compaction of unarchived entries.
   * Every write must succeed, and one that waited for the agent would never complete.
   */
  private void overrunTheLog(Path storage) throws Exception {
    mount(Files.createFile(temp.resolve("no-folder")));
    writeBulk(SkewedCluster.WAL_BYTES / 4);
    await(
        "a spool", () -> cluster.metric(2, "backup_spooled_bytes") >= SkewedCluster.WAL_BYTES / 16);
    ArchiveProgress before = progress();
    agent.signal("STOP");
    long end = SuiteAdmin.leader(cluster.view(false), "g1").orElseThrow().replica().getLastIndex();
    writeBulk(2 * SkewedCluster.WAL_BYTES);
    await(
        "every replica has compacted entries that the agent lacks",
        () -> {
          writeBulk(SkewedCluster.WAL_BYTES / 16);
          return SuiteAdmin.replicas(cluster.view(false), "g1")
                  .filter(it -> it.getFirstIndex() > end + 50)
                  .count()
              == 3;
        });
    for (int node = 1; node <= 3; node++) {
      int id = node;
      await("the alert's value", () -> cluster.metric(id, "backup_restorable_age_seconds") > 2);
      // The age must not include the node's clock skew of an hour.
      assertThat(cluster.metric(id, "backup_restorable_age_seconds")).isLessThan(600);
      assertThat(cluster.metric(id, "backup_continuous")).isEqualTo(1);
    }

    mount(storage);
    agent.signal("CONT");
    await("a gap", () -> cluster.metric(2, "backup_gaps") > before.getGaps());
    await("a new backup", () -> progress().getBackupMillis() > before.getBackupMillis());
    awaitRestorable("the gap");
  }

  private void writeBulk(long bytes) {
    Random random = new Random(bytes);
    byte[] value = new byte[16 << 10];
    for (long written = 0; written < bytes; written += 2 * value.length) {
      random.nextBytes(value);
      // Sixteen keys, so that both sharded groups get some.
      client.put("bulk/" + random.nextInt(16), HexFormat.of().formatHex(value));
    }
  }

  private void check(Archive archive, TestReporter figures) throws IOException {
    Generation generation = archive.generations().getFirst();
    assertThat(generation.allProblems()).isEmpty();
    assertThat(generation.backups().getLast().getGapReason()).contains("compacted");
    List<ArchivedCut> cuts = archive.cuts(generation);
    long previousLabel = 0;
    long clockSpreadMillis = 0;
    int prefix = 0;
    for (ArchivedCut cut : cuts) {
      long label = cut.getMillis();
      RestoredChain restored =
          RestoredChain.at(
              label,
              archive.choose(new RestoreGoal.Time(label), List.of(generation)),
              archive,
              temp.resolve("work"),
              chain.sent());
      assertThat(restored.numbers().cardinality())
          .as("writes of the cut %d, whose first gap is after %d", label, restored.prefix())
          .isEqualTo(restored.prefix());
      // The agent takes one cut at a time, so this cut began after the previous cut's timestamp.
      assertThat(restored.prefix())
          .as("the prefix of the cut %d", label)
          .isBetween(
              Math.max(prefix, chain.acknowledgedBefore(previousLabel)), chain.sentBy(label));
      prefix = restored.prefix();
      previousLabel = label;
      clockSpreadMillis = Math.max(clockSpreadMillis, restored.clockSpreadMillis());
    }
    assertThat(prefix).isGreaterThanOrEqualTo(120);
    assertThat(Duration.ofMillis(clockSpreadMillis)).isGreaterThan(Duration.ofMinutes(110));
    figures.publishEntry(
        "chain",
        "%d cuts of %d backups restored, the last with %d of %d writes"
            .formatted(cuts.size(), generation.backups().size(), prefix, chain.acknowledged()));
  }
}
