package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.env.NodeIdentityException;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.fsm.CommittedEntry;
import dev.flotilla.raft.log.LogDamagedException;
import dev.flotilla.raft.log.ReplicaDamagedException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * H27, H34, H35, H50: a node with a damaged disk either refuses to start, or is repaired by its
 * peers and neither votes nor serves until then. No acknowledged write is lost.
 */
@Tag("slow")
final class DamageTest {
  private static final int GROUP = RuntimeCluster.GROUP;
  private static final int DAMAGED = 3;
  private static final String FOLDER = "groups/g" + GROUP;

  private static RuntimeCluster withWrites(long seed, int writes) throws IOException {
    RuntimeCluster cluster = new RuntimeCluster(seed, 3, 1).startAll();
    for (int i = 0; i < writes; i++) {
      cluster.write("set k" + i % 20 + " " + i);
    }
    cluster.awaitEqualStates(GROUP);
    cluster.run(100);
    return cluster;
  }

  private static SimulatedDisk damagedDisk(RuntimeCluster cluster) {
    return cluster.nodes.get(DAMAGED).disk;
  }

  /** Kills the node, keeping everything that it wrote, and returns its disk. */
  private static SimulatedDisk stop(RuntimeCluster cluster) {
    cluster.kill(DAMAGED);
    return damagedDisk(cluster);
  }

  /** Waits until the damaged node is a voter again and has the same state as its peers. */
  private static void awaitRejoined(RuntimeCluster cluster) {
    awaitVoter(cluster);
    assertThat(cluster.read("get k1")).isEqualTo("21");
  }

  private static void awaitVoter(RuntimeCluster cluster) {
    cluster.await(
        "node " + DAMAGED + " to be a voter again",
        60_000,
        () -> {
          int leader = cluster.leaderNow(GROUP);
          return leader != 0
              && cluster.replica(leader, GROUP).getVotersList().contains(DAMAGED)
              && cluster.replica(leader, GROUP).getVotersList().size() == 3;
        });
    cluster.write("set after damage");
    cluster.awaitEqualStates(GROUP);
  }

  private static List<String> segments(SimulatedDisk disk) throws IOException {
    List<String> written = new ArrayList<>();
    for (String name : disk.list("wal")) {
      byte[] content = disk.content("wal/" + name);
      if (content.length > 512 && content[512] != 0) {
        written.add("wal/" + name);
      }
    }
    return written;
  }

  private static String identity(RuntimeCluster cluster) throws IOException {
    byte[] file = damagedDisk(cluster).content(FOLDER + "/replica-a");
    return java.util.HexFormat.of().formatHex(file, 40, 48);
  }

  @Test
  void aFlippedBitInTheMiddleOfTheLogIsRepairedByThePeers() throws IOException {
    try (RuntimeCluster cluster = withWrites(1, 22)) {
      SimulatedDisk disk = stop(cluster);
      String before = identity(cluster);
      disk.flipBit(segments(disk).getFirst(), 512 * 9 + 60, 2);
      cluster.start(DAMAGED);
      assertThat(identity(cluster)).isNotEqualTo(before);
      awaitRejoined(cluster);
    }
  }

  @Test
  void theOnlyFounderIsRepairedByMembersThatJoinedLater() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      for (int node : List.of(2, 3)) {
        cluster.join(node);
        MembershipTest.done(cluster, MembershipTest.add(node));
      }
      damageTheEndOfTheLog(cluster, 1);
      cluster.start(1);
      assertThat(cluster.read("get a")).isEqualTo("9");
      cluster.awaitEqualStates(GROUP);
    }
  }

  @Test
  void theLastMemberOfAGroupDoesNotWaitForPeersThatHaveLeft() throws IOException {
    try (RuntimeCluster cluster = withWrites(1, 1)) {
      MembershipTest.done(cluster, MembershipTest.remove(2));
      MembershipTest.done(cluster, MembershipTest.remove(3));
      damageTheEndOfTheLog(cluster, 1);
      assertThatThrownBy(() -> cluster.start(1))
          .isInstanceOf(LogDamagedException.class)
          .hasMessageContaining("no other member");
    }
  }

  private static void damageTheEndOfTheLog(RuntimeCluster cluster, int node) throws IOException {
    for (int i = 0; i < 10; i++) {
      cluster.write("set a " + i);
    }
    cluster.run(100);
    cluster.kill(node);
    SimulatedDisk disk = cluster.nodes.get(node).disk;
    String segment = segments(disk).getLast();
    int lastBatch = lastByte(disk.content(segment)) / 512;
    disk.flipBit(segment, 512L * (lastBatch - 1) + 20, 2);
  }

  @Test
  void aNodeWithoutItsLogRejoins() throws IOException {
    try (RuntimeCluster cluster = withWrites(2, 22)) {
      stop(cluster).deleteRecursively("wal");
      cluster.start(DAMAGED);
      awaitRejoined(cluster);
    }
  }

  @Test
  void aNodeWithoutItsNewestSegmentRejoins() throws IOException {
    try (RuntimeCluster cluster = withWrites(2, 22)) {
      SimulatedDisk disk = stop(cluster);
      String before = identity(cluster);
      disk.delete(segments(disk).getLast());
      cluster.start(DAMAGED);
      assertThat(identity(cluster)).isNotEqualTo(before);
      awaitRejoined(cluster);
    }
  }

  @Test
  void aWipedFolderRejoinsAsANewReplica() throws IOException {
    try (RuntimeCluster cluster = withWrites(3, 22)) {
      SimulatedDisk disk = stop(cluster);
      for (String name : disk.list("")) {
        disk.deleteRecursively(name);
      }
      cluster.start(DAMAGED);
      awaitRejoined(cluster);
    }
  }

  /**
   * H9, H36: a state machine that is ahead of the log has applied entries from a log that was lost.
   */
  @Test
  void aStateAheadOfTheLogMakesTheReplicaRejoinWithANewIdentity() throws IOException {
    try (RuntimeCluster cluster = withWrites(4, 22)) {
      stop(cluster);
      try (RegisterMachine machine =
          new RegisterMachine(damagedDisk(cluster), FOLDER + "/state", false)) {
        long next = machine.applied().index() + 1;
        long end = cluster.replica(cluster.awaitLeader(GROUP), GROUP).getLastIndex();
        for (long index = next; index <= end; index++) {
          machine.apply(List.of(new CommittedEntry(index, 1, 0, List.of())));
        }
        machine.flush();
      }
      // Recovery cannot verify the state machine's contents, but can detect that the log lacks its
      // entries.
      damagedDisk(cluster).deleteRecursively("wal");
      String before = identity(cluster);
      cluster.start(DAMAGED);
      assertThat(identity(cluster)).isNotEqualTo(before);
    }
  }

  @Test
  void aLogThatBeginsAfterTheStateWithNoSnapshotBetweenRejoins() throws IOException {
    try (RuntimeCluster cluster = SnapshotFlowTest.withAFollowerFarBehind(DAMAGED)) {
      cutOffBetweenResetAndInstall(cluster);
      for (String name : damagedDisk(cluster).list(FOLDER + "/snapshots")) {
        damagedDisk(cluster).deleteRecursively(FOLDER + "/snapshots/" + name);
      }
      String before = identity(cluster);
      cluster.start(DAMAGED);
      assertThat(identity(cluster)).isNotEqualTo(before);
      cluster.awaitEqualStates(GROUP);
    }
  }

  /** Received, verified, acknowledged, and damaged before it was installed. */
  @Test
  void aReceivedSnapshotThatIsDamagedBeforeItsInstallIsFetchedAgain() throws IOException {
    try (RuntimeCluster cluster = SnapshotFlowTest.withAFollowerFarBehind(DAMAGED)) {
      cutOffBetweenResetAndInstall(cluster);
      String snapshots = FOLDER + "/snapshots";
      String snapshot = snapshots + "/" + damagedDisk(cluster).list(snapshots).getFirst();
      damagedDisk(cluster).flipBit(snapshot + "/state", 3, 1);
      cluster.start(DAMAGED);
      assertThat(damagedDisk(cluster).exists(snapshot)).isFalse();
      cluster.awaitEqualStates(GROUP);
      assertThat(cluster.nodes.get(DAMAGED).machines.get(GROUP).installs).isPositive();
    }
  }

  private static void cutOffBetweenResetAndInstall(RuntimeCluster cluster) throws IOException {
    cluster.start(DAMAGED);
    cluster.nodes.get(DAMAGED).applierPaused = true;
    cluster.await(
        "the log to begin after the snapshot",
        () -> cluster.replica(DAMAGED, GROUP).getFirstIndex() > 1);
    cluster.kill(DAMAGED);
    cluster.nodes.get(DAMAGED).applierPaused = false;
  }

  /**
   * A leader whose stored snapshot is damaged makes another one, and does not send that for ever.
   */
  @Test
  void aDamagedSnapshotIsNotSentAgainAndAgain() throws IOException {
    try (RuntimeCluster cluster = SnapshotFlowTest.withAFollowerFarBehind(DAMAGED)) {
      cluster.start(DAMAGED);
      cluster.awaitEqualStates(GROUP);
      int leader = cluster.awaitLeader(GROUP);
      SimulatedDisk disk = cluster.nodes.get(leader).disk;
      String snapshots = FOLDER + "/snapshots";
      String snapshot = disk.list(snapshots).getFirst();
      disk.flipBit(snapshots + "/" + snapshot + "/state", 3, 1);
      // The follower loses everything and needs that snapshot.
      stop(cluster);
      for (String name : damagedDisk(cluster).list("")) {
        damagedDisk(cluster).deleteRecursively(name);
      }
      cluster.start(DAMAGED);
      cluster.await("equal states", 60_000, () -> cluster.statesAreEqual(GROUP));
    }
  }

  @Test
  void aDamagedStateIsMadeAnewFromTheLogWhenThatIsWhole() throws IOException {
    try (RuntimeCluster cluster = withWrites(5, 22)) {
      cluster.nodes.get(DAMAGED).machines.get(GROUP).flush();
      SimulatedDisk disk = stop(cluster);
      String before = identity(cluster);
      disk.flipBit(FOLDER + "/state/state", 5, 3);
      cluster.start(DAMAGED);
      assertThat(identity(cluster)).isEqualTo(before);
      cluster.awaitEqualStates(GROUP);
    }
  }

  @Test
  void aDamagedStateWhoseLogIsCompactedIsFetchedFromThePeers() throws IOException {
    try (RuntimeCluster cluster = withWrites(6, 600)) {
      assertThat(cluster.replica(DAMAGED, GROUP).getFirstIndex()).isGreaterThan(1);
      SimulatedDisk disk = stop(cluster);
      String before = identity(cluster);
      disk.flipBit(FOLDER + "/state/state", 5, 3);
      cluster.start(DAMAGED);
      assertThat(identity(cluster)).isNotEqualTo(before);
      cluster.awaitEqualStates(GROUP);
    }
  }

  /**
   * H50: the replica has acknowledged writes under its new identity, so a second data loss needs
   * yet another identity.
   */
  @Test
  void damagedAgainBeforeItsNextStartItBecomesAnotherReplicaAgain() throws IOException {
    try (RuntimeCluster cluster = withWrites(10, 600)) {
      stop(cluster).flipBit(FOLDER + "/state/state", 5, 3);
      cluster.start(DAMAGED);
      awaitVoter(cluster);
      for (int i = 0; i < 600; i++) {
        cluster.write("set k" + i % 20 + " " + i);
      }
      cluster.awaitEqualStates(GROUP);
      SimulatedDisk disk = stop(cluster);
      String before = identity(cluster);
      disk.flipBit(FOLDER + "/state/state", 5, 3);
      cluster.start(DAMAGED);
      assertThat(identity(cluster)).isNotEqualTo(before);
      cluster.awaitEqualStates(GROUP);
    }
  }

  /**
   * Damage found at run time makes the process exit with 70, and the next start treats the state as
   * lost.
   */
  @Test
  void damageFoundByTheStateMachineEndsTheProcessAndIsRepairedAtTheNextStart() throws IOException {
    try (RuntimeCluster cluster = withWrites(7, 22)) {
      cluster.nodes.get(DAMAGED).machines.get(GROUP).damaged = true;
      cluster.command(cluster.awaitLeader(GROUP), "set k1 21");
      cluster.await("the node to stop", () -> !cluster.nodes.get(DAMAGED).fatal.isEmpty());
      assertThat(cluster.nodes.get(DAMAGED).fatal).singleElement().asString().startsWith("70 ");
      assertThat(damagedDisk(cluster).exists(FOLDER + "/STATE-DAMAGED")).isTrue();
      cluster.kill(DAMAGED);
      cluster.start(DAMAGED);
      assertThat(damagedDisk(cluster).exists(FOLDER + "/STATE-DAMAGED")).isFalse();
      assertThat(damagedDisk(cluster).exists(FOLDER + "/state.damaged")).isTrue();
      cluster.awaitEqualStates(GROUP);
    }
  }

  @Test
  void bothCopiesOfTermAndVoteDamagedIsARefusal() throws IOException {
    try (RuntimeCluster cluster = withWrites(8, 22)) {
      SimulatedDisk disk = stop(cluster);
      disk.flipBit(FOLDER + "/replica-a", 50, 0);
      disk.flipBit(FOLDER + "/replica-b", 51, 0);
      assertThatThrownBy(() -> cluster.start(DAMAGED))
          .isInstanceOf(ReplicaDamagedException.class)
          .hasMessageContaining("both copies of term and vote of group 1 are unusable");
      disk.delete(FOLDER + "/replica-a");
      disk.delete(FOLDER + "/replica-b");
      assertThatThrownBy(() -> cluster.start(DAMAGED))
          .isInstanceOf(ReplicaDamagedException.class)
          .hasMessageContaining("missing");
    }
  }

  /** H10, H11: either copy of the term and vote is enough if the other is damaged. */
  @Test
  void oneDamagedCopyOfTermAndVoteIsRepairedAndTheReplicaStaysItself() throws IOException {
    try (RuntimeCluster cluster = withWrites(9, 22)) {
      SimulatedDisk disk = stop(cluster);
      String before = identity(cluster);
      disk.flipBit(FOLDER + "/replica-a", 44, 0);
      cluster.start(DAMAGED);
      assertThat(identity(cluster)).isEqualTo(before);
      awaitRejoined(cluster);
    }
  }

  /**
   * Flips a random bit in a random file of one node while the rest of the cluster keeps running.
   */
  @Test
  void aFlippedBitInAnyFileIsHarmlessRepairedOrRefused() throws IOException {
    int refused = 0;
    int replacement = 0;
    for (long seed = 100; seed < 140; seed++) {
      try (RuntimeCluster cluster = withWrites(seed, seed % 3 == 0 ? 300 : 42)) {
        SplittableRandom random = new SplittableRandom(seed);
        SimulatedDisk disk = stop(cluster);
        String before = identity(cluster);
        List<String> files = files(disk, "");
        String path = files.get(random.nextInt(files.size()));
        int size = disk.content(path).length;
        if (size == 0) {
          continue;
        }
        int written = path.startsWith("wal/") ? lastByte(disk.content(path)) + 1 : size;
        int at = random.nextInt(written);
        disk.flipBit(path, at, random.nextInt(8));
        cluster.write("set seed " + seed);
        try {
          cluster.start(DAMAGED);
          replacement += identity(cluster).equals(before) ? 0 : 1;
          cluster.await(path + " at " + at, 60_000, () -> cluster.statesAreEqual(GROUP));
        } catch (NodeIdentityException e) {
          assertThat(path).isEqualTo("IDENTITY");
          refused++;
        }
        assertThat(cluster.read("get seed")).isEqualTo("" + seed);
      }
    }
    assertThat(refused + replacement).isPositive();
  }

  private static int lastByte(byte[] content) {
    int at = content.length - 1;
    while (at > 0 && content[at] == 0) {
      at--;
    }
    return at;
  }

  private static List<String> files(SimulatedDisk disk, String folder) throws IOException {
    List<String> files = new ArrayList<>();
    for (String name : disk.list(folder)) {
      String path = folder.isEmpty() ? name : folder + "/" + name;
      if (isFile(disk, path)) {
        files.add(path);
      } else {
        files.addAll(files(disk, path));
      }
    }
    return files;
  }

  private static boolean isFile(SimulatedDisk disk, String path) {
    try {
      disk.content(path);
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
