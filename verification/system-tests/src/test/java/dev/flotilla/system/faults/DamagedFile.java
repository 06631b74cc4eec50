package dev.flotilla.system.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.proto.admin.v1.ReplicaStatus;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/** A follower's file is damaged while the process is down; then it is started. */
final class DamagedFile implements FaultCase {
  private static final int STORAGE_EXIT = 70;
  private static final Duration TIMEOUT = Duration.ofSeconds(180);

  private final Damage damage;
  private int victim;
  private List<Path> spoiled = List.of();
  private Path before = Path.of("");
  private boolean refused;
  private boolean tookPart;
  private int printedBefore;

  DamagedFile(Damage damage) {
    this.damage = damage;
  }

  @Override
  public String name() {
    return damage.text();
  }

  /** Large enough that the log is compacted while a node is down, so that there is a snapshot. */
  @Override
  public int valueBytes() {
    return damage == Damage.SNAPSHOT || damage == Damage.ENGINE ? 16 << 10 : 16;
  }

  @Override
  public void inject(FaultedCluster cluster) {
    victim = cluster.followers().getFirst();
    ServerProcess node = cluster.node(victim);
    if (damage == Damage.SNAPSHOT || damage == Damage.ENGINE) {
      receiveSnapshot(cluster, node);
    }
    node.kill();
    Path folder = cluster.folder(victim);
    before = folder.resolveSibling(folder.getFileName() + ".before");
    HostTools.run("rm", "-rf", before.toString());
    HostTools.run("cp", "-a", folder.toString(), before.toString());
    try {
      spoiled = damage.spoil(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    printedBefore = node.printed().length();
    node.start();
    assumeTrue(!spoiled.isEmpty(), "n" + victim + " has no such file");
    Awaitility.await("n" + victim + " serves or refuses")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(50))
        .until(() -> !node.isAlive() || takesPart(cluster));
    refused = !node.isAlive();
    tookPart = !refused;
  }

  private boolean takesPart(FaultedCluster cluster) {
    return cluster.replica(victim).filter(replica -> replica.getLeader() != 0).isPresent();
  }

  /**
   * Keeps the node down until the leader has compacted the entries it needs, so that it catches up
   * from a snapshot.
   */
  private void receiveSnapshot(FaultedCluster cluster, ServerProcess node) {
    node.kill();
    long compactions = compactions(cluster);
    Awaitility.await("three compactions")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(50))
        .until(() -> compactions(cluster) >= compactions + 3);
    node.start();
    cluster.awaitHealthy();
  }

  private static long compactions(FaultedCluster cluster) {
    return cluster.replica(cluster.awaitLeader()).map(ReplicaStatus::getCompactions).orElse(0L);
  }

  @Override
  public String shown(FaultedCluster cluster) {
    ServerProcess node = cluster.node(victim);
    refused |= !node.isAlive();
    if (refused) {
      assertThat(node.awaitEnd(Duration.ZERO)).as("exit code").isEqualTo(STORAGE_EXIT);
    }
    switch (damage.expected()) {
      case SERVES -> assertThat(refused).as(said(node)).isFalse();
      case REFUSES -> assertThat(refused).as("n" + victim + " refuses").isTrue();
      case SERVES_OR_REFUSES -> {}
    }
    return spoiled.size()
        + " files of n"
        + victim
        + ": "
        + (refused ? "exit 70, " + said(node) : "takes part");
  }

  /** Returns the error that the node printed when it refused to start. */
  private String said(ServerProcess node) {
    String printed = node.printed();
    return printed
        .substring(Math.min(printedBefore, printed.length()))
        .lines()
        .filter(line -> line.contains("error") || line.contains("does not start"))
        .findFirst()
        .orElse("says nothing");
  }

  @Override
  public void heal(FaultedCluster cluster) {
    if (victim == 0) {
      return;
    }
    ServerProcess node = cluster.node(victim);
    if (node.isAlive()
        && !spoiled.isEmpty()
        && spoiled.stream().allMatch(DamagedFile::neverChanges)) {
      // Corruption that has not been read yet would otherwise surface during a later fault.
      node.kill();
    }
    if (!node.isAlive()) {
      undo(cluster.folder(victim));
      node.start();
    }
  }

  private static boolean neverChanges(Path file) {
    return file.toString().endsWith(".sst");
  }

  /**
   * Restores the damaged files. If the node has rejoined the group, only immutable files are
   * restored, because rolling back the others would lose acknowledged writes.
   */
  private void undo(Path folder) {
    for (Path file : spoiled) {
      if ((!tookPart || neverChanges(file)) && Files.exists(file)) {
        HostTools.run(
            "cp", "-a", before.resolve(folder.relativize(file)).toString(), file.toString());
      }
    }
  }
}
