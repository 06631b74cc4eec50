package dev.flotilla.system.txn;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.archive.Archive;
import dev.flotilla.backup.archive.Generation;
import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.format.ObjectStore;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.ReplayedGroups;
import dev.flotilla.backup.restore.Rebuild;
import dev.flotilla.backup.restore.RestoredCluster;
import dev.flotilla.backup.storage.DirectoryTarget;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.common.net.Network;
import dev.flotilla.control.source.ClusterSource;
import dev.flotilla.control.source.GrpcClusterSource;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvOptions;
import dev.flotilla.kv.KvStateMachine;
import dev.flotilla.launcher.archive.WorkDirectory;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.proto.archive.v1.ArchivedCut;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.server.layout.FileLayout;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
import dev.flotilla.system.cluster.LoopbackNetwork;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code backup run} archives a {@link TransactionLoad} while a coordinator is killed and slots
 * move. Each of twenty cuts must preserve the bank's total when restored into two groups, and into
 * one or four. {@code -Dflotilla.txn.cuts=N} sets the number of cuts.
 */
@Timeout(value = 60, unit = TimeUnit.MINUTES)
final class TransactionRestoreIT {
  private static final int CUTS = Integer.getInteger("flotilla.txn.cuts", 20);

  /**
   * The state restored from one cut.
   *
   * @param numbers the balances and the callers' transfer counts
   * @param locks the number of locked keys at the cut
   */
  private record Restored(long millis, Map<String, Long> numbers, int locks, int oldGroups) {}

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private BankClients transfers;
  private List<String> keys;

  @Test
  void everyCutRestoresToTheTotal(TestReporter figures) throws Exception {
    Path target = temp.resolve("backups");
    Archive archive =
        new Archive(new ObjectStore(new DirectoryTarget(target), null), OrderedExecutor.SERIAL);
    archiveTransfers(target);
    keys = Stream.concat(transfers.accounts().stream(), transfers.counters().stream()).toList();

    Generation generation = archive.generations().getFirst();
    assertThat(generation.allProblems()).isEmpty();
    assertThat(generation.ranges()).as("the added group leaves no gap").hasSize(1);
    assertThat(generation.backups()).as("and needs no backup").hasSize(1);
    List<ArchivedCut> cuts = archive.cuts(generation);
    assertThat(cuts).hasSizeGreaterThanOrEqualTo(CUTS);
    List<Restored> all = new ArrayList<>();
    for (int i = 0; i < CUTS; i++) {
      long millis = cuts.get(i * (cuts.size() - 1) / (CUTS - 1)).getMillis();
      RestorePoint point = archive.choose(new RestoreGoal.Time(millis), List.of(generation));
      Restored restored = restore(archive, point, millis, 2);
      assertThat(transfers.bank().audit(restored.numbers)).as("the cut %d", millis).isEmpty();
      assertThat(restore(archive, point, millis, i % 2 == 0 ? 1 : 4)).isEqualTo(restored);
      all.add(restored);
    }

    List<Long> counts = all.stream().map(this::transfersOf).toList();
    figures.publishEntry("transfers at the cuts", counts.toString());
    figures.publishEntry(
        "locks at the cuts", all.stream().map(Restored::locks).toList().toString());
    assertThat(counts).isSorted();
    assertThat(counts.getFirst()).isLessThan(counts.getLast());
    assertThat(all).extracting(Restored::oldGroups).contains(2, 3);
    List<Restored> unfinished = all.stream().filter(cut -> cut.locks > 0).toList();
    assertThat(unfinished).as("cuts in the middle of a transaction").hasSizeGreaterThan(CUTS / 4);
    foundAClusterOn(target, unfinished.getLast());
  }

  private long transfersOf(Restored cut) {
    return transfers.counters().stream().mapToLong(key -> cut.numbers.getOrDefault(key, 0L)).sum();
  }

  private void archiveTransfers(Path target) throws Exception {
    try (TransactionCluster cluster =
            TransactionCluster.start(temp.resolve("cluster"), new LoopbackNetwork("no partition"));
        Network network = SuiteSecurity.adminNetwork();
        ClusterSource source =
            new GrpcClusterSource(
                FileLayout.of(cluster.config()).clusterId(), cluster.addresses(), network);
        TransactionLoad load =
            new TransactionLoad(cluster.config(), cluster.balancerAddresses(), "bank/")) {
      transfers = load.transfers();
      ServerProcess agent = cluster.backupAgent(target, "--cut-every=250ms");
      agent.start();
      try {
        awaitCuts(load, source);
        cluster.balancers().getLast().kill();
        awaitCuts(load, source);
        assertThat(load.commitsDuring(() -> cluster.run("groups", "add", "g3"))).isPositive();
        awaitCuts(load, source);
      } finally {
        agent.end();
      }
      load.finish();
    }
  }

  /** Waits for transfers, and until a third of all cuts has become restorable since the call. */
  private static void awaitCuts(TransactionLoad load, ClusterSource source) {
    long since = System.currentTimeMillis();
    load.awaitCommits(2);
    Set<Long> restorable = new HashSet<>();
    Awaitility.await("restorable cuts")
        .atMost(TransactionLoad.PATIENCE.multipliedBy(1 + CUTS / 100))
        .pollInterval(Duration.ofMillis(100))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> {
          source.readBackupRecord().getRecord().getTargetsMap().values().stream()
              .map(target -> target.getProgress().getRestorableMillis())
              .filter(millis -> millis > since)
              .forEach(restorable::add);
          return restorable.size() > CUTS / 3;
        });
  }

  private ClusterBuilder emptyCluster(int groups) {
    ClusterBuilder builder =
        ClusterBuilder.in(temp.resolve("restored")).nodes(1).withoutBootstrap();
    for (int group = 1; group <= groups; group++) {
      builder.group("g" + group, "n1");
    }
    return builder;
  }

  /** Builds the new groups' states as {@code flotilla restore} does, but starts no node on them. */
  private Restored restore(Archive archive, RestorePoint point, long millis, int groups)
      throws IOException {
    ClusterState founded = FileLayout.initialState(emptyCluster(groups).write()).state();
    Rebuild.Options options = new Rebuild.Options(1_000 * millis, millis, 0, false, 1);
    try (WorkDirectory work = new WorkDirectory(temp.resolve("work"));
        ReplayedGroups old =
            ReplayedGroups.of(archive, point, work.workspace(), ProgressMeter.silent())) {
      List<Replay> sharded = old.all().stream().filter(Replay::isKv).toList();
      int locks = sharded.stream().mapToInt(group -> new KvCopy(group.engine()).lockedKeys()).sum();
      try (RestoredCluster built =
          Rebuild.of(old.all(), founded, options, work.workspace(), ProgressMeter.silent())) {
        Map<String, Long> numbers = new HashMap<>();
        for (RestoredCluster.Group group : built.groups().subList(0, groups)) {
          KvCopy copy = new KvCopy(group.engine());
          assertThat(copy.lockedKeys() + copy.decisions()).as("locks and decisions").isZero();
          read(new KvStateMachine(group.engine(), KvOptions.unassigned(), 0), numbers);
        }
        return new Restored(millis, numbers, locks, sharded.size());
      }
    }
  }

  private void read(KvStateMachine group, Map<String, Long> numbers) throws IOException {
    for (String key : keys) {
      Get.Builder get = Get.newBuilder().setKey(ByteString.copyFromUtf8(key)).setMaxValueBytes(32);
      QueryResult found =
          QueryResult.parseFrom(
              group.query(Query.newBuilder().setGet(get).build().toByteArray(), 0));
      if (found.getStatus() == Status.STATUS_OK) {
        numbers.put(key, Long.parseLong(found.getValue().toStringUtf8()));
      }
    }
  }

  /**
   * Checks that {@code flotilla restore} produces the same state, and that the restored cluster
   * runs transactions.
   */
  private void foundAClusterOn(Path target, Restored cut) throws Exception {
    ClusterBuilder builder = emptyCluster(4);
    try (InJvmCluster cluster = builder.inThisJvm()) {
      CommandRun run = new CommandRun();
      String time = Instant.ofEpochMilli(cut.millis).toString();
      int exitCode =
          run.run(
              "restore",
              target.toString(),
              "--to",
              time,
              "--open",
              "-c",
              builder.file().toString());
      assertThat(exitCode).as(() -> run.out() + run.err()).isZero();
      cluster.awaitReady();
      try (FlotillaClient client =
          FlotillaClient.builder(cluster.config().node(1).grpcAddress())
              .timeout(TransactionLoad.PATIENCE)
              .connect()) {
        TxnSender sender = new JavaSender(client);
        assertThat(BankClients.numbers(sender, keys)).isEqualTo(cut.numbers);
        assertThat(sender.send(keys.stream().map(key -> new TxnSender.Add(key, 1)).toList()))
            .isPresent();
      }
    }
  }
}
