package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.LoopbackNetwork;
import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * H34, H35, H50: runs three node processes of the built distribution, stops one, flips a bit in one
 * kind of its files, and restarts it. The test then makes that node the leader and reads everything
 * through it. State hashes are updated incrementally, so equal hashes alone would not reveal a
 * corrupt table file that was never read.
 *
 * <p>The default run damages two kinds of file, and {@code -Dflotilla.faults=all} every kind.
 */
@EnabledOnOs(OS.LINUX)
@DisabledIfSystemProperty(named = "flotilla.faults", matches = "off")
class DamageIT {
  private static final int STORAGE_EXIT = 70;
  private static final int SNAPSHOT_WORTH = 3;
  private static final int ATTEMPTS = 20;

  private static final Path DIRECTORY =
      Path.of("target", "damage", Long.toString(ProcessHandle.current().pid())).toAbsolutePath();
  private static final DamageTable TABLE = new DamageTable();

  private static FaultedCluster cluster;
  private static KnownValues values;
  private static int clusters;
  private static int victim;

  /**
   * Starts three nodes and writes until one has received a snapshot and the state has table files.
   */
  private static void startThreeNodes() throws IOException {
    cluster =
        FaultedCluster.start(
            DIRECTORY.resolve("c" + ++clusters), 1, new LoopbackNetwork("not needed"));
    values = new KnownValues(cluster.balancerAddress());
    victim = cluster.followers().getFirst();
    receiveSnapshot();
    values.write(200);
  }

  /**
   * Keeps the victim down until the others have compacted the entries it needs, then lets it catch
   * up.
   */
  private static void receiveSnapshot() {
    cluster.node(victim).kill();
    long compactions = compactions();
    while (compactions() < compactions + SNAPSHOT_WORTH) {
      values.write(50);
    }
    cluster.node(victim).start();
    cluster.awaitHealthy();
  }

  private static long compactions() {
    return cluster.replica(cluster.awaitLeader()).map(ReplicaStatus::getCompactions).orElse(0L);
  }

  private static void closeCluster() {
    if (cluster != null) {
      cluster.close();
      values.close();
      cluster = null;
    }
  }

  @AfterAll
  static void stop() throws IOException {
    closeCluster();
    if (TABLE.isGood()) {
      HostTools.run("rm", "-rf", DIRECTORY.toString());
    }
    TABLE.publish();
  }

  @TestFactory
  Stream<DynamicTest> aBitFlippedInAnyFileIsRepairedOrRefusedAndNothingIsLost() {
    boolean all = System.getProperty("flotilla.faults", "").matches("all|long");
    return (all ? Arrays.stream(Damage.values()) : Stream.of(Damage.SNAPSHOT, Damage.ENGINE))
        .map(damage -> DynamicTest.dynamicTest(damage.text(), () -> flip(damage)));
  }

  private static void flip(Damage damage) throws IOException {
    try {
      if (cluster == null) {
        startThreeNodes();
      }
      TABLE.add(trial(damage));
    } catch (RuntimeException | Error e) {
      TABLE.broken(damage.text(), e);
      // Give the next case a fresh cluster.
      closeCluster();
      throw e;
    }
  }

  /** Kills the victim and corrupts its files, retrying until it has a file of the required kind. */
  private static List<Path> spoil(Damage damage, Path before) throws IOException {
    ServerProcess node = cluster.node(victim);
    Path folder = cluster.folder(victim);
    for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
      node.kill();
      HostTools.run("rm", "-rf", before.toString());
      HostTools.run("cp", "-a", folder.toString(), before.toString());
      List<Path> spoiled = damage.spoil(folder);
      if (!spoiled.isEmpty()) {
        return spoiled;
      }
      node.start();
      cluster.awaitHealthy();
      if (damage == Damage.SNAPSHOT || damage == Damage.SNAPSHOT_MANIFEST) {
        receiveSnapshot();
      } else {
        values.write(60);
      }
    }
    throw new AssertionError("n" + victim + " has no file for " + damage.text());
  }

  private static DamageTable.Line trial(Damage damage) throws IOException {
    ServerProcess node = cluster.node(victim);
    cluster.awaitHealthy();
    Path folder = cluster.folder(victim);
    Path before = folder.resolveSibling(folder.getFileName() + ".before");
    List<Path> spoiled = spoil(damage, before);
    // Reading a corrupt table stops the node, and the next start repairs only that group.
    long groups = damage == Damage.ENGINE ? groupsOf(spoiled) : 1;
    // Give the victim entries to catch up on. The other two nodes form a majority.
    values.write(20);
    NodeLog log = new NodeLog(cluster, victim);
    List<String> did = new ArrayList<>();
    long began = System.nanoTime();
    node.start();
    boolean refused = !servesOrEnds(node);
    if (refused) {
      assertThat(damage.expected()).isNotEqualTo(Damage.Expected.SERVES);
      if (damage.expected() == Damage.Expected.REFUSES) {
        did.add("exit 70; started when the file was put back");
        for (Path file : spoiled) {
          HostTools.run(
              "cp", "-a", before.resolve(folder.relativize(file)).toString(), file.toString());
        }
      } else {
        // The node detected the corruption while catching up, and repairs it at the next start.
        did.add("exit 70 when it read the damage, started again");
      }
      began = System.nanoTime();
      startAgain(node, groups);
    } else {
      assertThat(damage.expected()).isNotEqualTo(Damage.Expected.REFUSES);
    }
    long recovery = System.nanoTime() - began;
    boolean diedOnReading = readThrough(node, groups);
    if (diedOnReading) {
      did.add("exit 70 when it read the damage, started again");
    }
    values.write(20);
    if (!servesOrEnds(node)) {
      startAgain(node, groups - 1);
    }
    String hash = cluster.awaitEqualHashes().get("g1");
    if (!refused) {
      did.addAll(log.actions());
    }
    return new DamageTable.Line(
        damage.text(),
        spoiled.size(),
        log.said(),
        String.join("; ", did),
        Duration.ofNanos(recovery),
        hash);
  }

  private static long groupsOf(List<Path> tables) {
    return tables.stream().map(Path::getParent).distinct().count();
  }

  /** Restarts a node that exited on corruption until it serves, at most once per damaged group. */
  private static void startAgain(ServerProcess node, long groups) {
    long starts = 0;
    do {
      assertThat(node.awaitEnd(Duration.ZERO)).as("exit code").isEqualTo(STORAGE_EXIT);
      assertThat(++starts).as("starts until it is whole").isLessThanOrEqualTo(groups);
      node.start();
    } while (!servesOrEnds(node));
  }

  /** Waits until the node is a caught-up voter (returns true) or has exited (returns false). */
  private static boolean servesOrEnds(ServerProcess node) {
    Awaitility.await(node.name() + " serves or ends")
        .pollInterval(Duration.ofMillis(50))
        .until(() -> !node.isAlive() || cluster.isHealthy());
    return node.isAlive();
  }

  /**
   * Makes the node the leader and reads every value. If a read hits corruption, the node exits and
   * must be intact after a restart.
   *
   * @return whether the node exited
   */
  private static boolean readThrough(ServerProcess node, long groups) throws IOException {
    boolean ended = false;
    for (int life = 1; life <= groups + 1; life++) {
      try {
        cluster.makeLeader(victim);
        values.assertAllThere();
        if (node.isAlive() && cluster.leader().filter(id -> id == victim).isPresent()) {
          return ended;
        }
      } catch (RuntimeException | AssertionError e) {
        if (node.isAlive()) {
          throw e;
        }
      }
      if (!node.isAlive()) {
        ended = true;
        startAgain(node, groups);
      }
    }
    cluster.makeLeader(victim);
    values.assertAllThere();
    return ended;
  }
}
