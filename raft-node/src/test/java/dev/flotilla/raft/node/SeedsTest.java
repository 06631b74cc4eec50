package dev.flotilla.raft.node;

import static dev.flotilla.raft.node.RuntimeCluster.GROUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.restore.v1.Seed;
import dev.flotilla.proto.restore.v1.SeedChunk;
import dev.flotilla.proto.restore.v1.SeedId;
import dev.flotilla.raft.core.Membership;
import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.raft.replica.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests bootstrapping groups from a seed (a supplied initial state). */
final class SeedsTest {
  private static final long INDEX = 1_800_000_000_000_000L;
  private static final long TERM = 60_000_000;
  private static final SeedId ID = SeedId.newBuilder().setGroup(GROUP).setIndex(INDEX).build();

  /** A checkpoint of {@link RegisterMachine} in which {@code a} is {@code old}. */
  private static final ByteString STATE = checkpoint(INDEX + "\n" + TERM + "\n0\n0\na=old=0\n");

  private static ByteString checkpoint(String text) {
    int crc = DiskFiles.crc32c(ByteBuffer.wrap(text.getBytes(UTF_8)));
    return ByteString.copyFromUtf8(text + Integer.toHexString(crc) + "\n");
  }

  private static Seed seed(Integer... voters) {
    Seed.Builder seed =
        Seed.newBuilder()
            .setGroup(GROUP)
            .setName("g1")
            .setIndex(INDEX)
            .setTerm(TERM)
            .addAllVoters(List.of(voters));
    seed.addFilesBuilder()
        .setName("state")
        .setSizeBytes(STATE.size())
        .setCrc32C(DiskFiles.crc32c(STATE.asReadOnlyByteBuffer()));
    return seed.build();
  }

  private static SeedChunk chunk(ByteString data) {
    return SeedChunk.newBuilder().setSeed(ID).setData(data).build();
  }

  private static RuntimeCluster emptyNodes(long random, int size) throws IOException {
    RuntimeCluster cluster = new RuntimeCluster(random, size, 1);
    cluster.nodes.keySet().forEach(id -> cluster.wipe(id, false));
    return cluster.startAll();
  }

  private static Seeds seeds(RuntimeCluster cluster, int id) {
    return new Seeds(cluster.nodes.get(id).disk, id);
  }

  private static void stage(RuntimeCluster cluster, int id, Seed seed) throws IOException {
    Seeds seeds = seeds(cluster, id);
    seeds.begin(seed);
    seeds.write(chunk(STATE));
    seeds.seal(ID);
  }

  private static CompletableFuture<Boolean> found(RuntimeCluster cluster, int id) {
    CompletableFuture<Boolean> done =
        cluster
            .nodes
            .get(id)
            .assembly()
            .foundReplica(cluster.spec(id, GROUP, Membership.EMPTY, false));
    cluster.await("the founding", done::isDone);
    return done;
  }

  private static Reply staleRead(RuntimeCluster cluster, int id) {
    return cluster.awaitReply(
        cluster.client.query(
            cluster.nodes.get(id).assembly()::submit,
            GROUP,
            "get a",
            ReadConsistency.READ_CONSISTENCY_STALE,
            0));
  }

  @Test
  void theGroupServesTheStateOnceAllFoundersHaveIt() throws IOException {
    try (RuntimeCluster cluster = emptyNodes(1, 3)) {
      for (int id = 1; id <= 3; id++) {
        stage(cluster, id, seed(1, 2, 3));
      }
      assertThat(found(cluster, 1).join()).isTrue();
      assertThat(found(cluster, 2).join()).isTrue();
      cluster.run(2_000);
      assertThat(cluster.leaderNow(GROUP)).isZero();
      assertThat(cluster.nodes.get(3).assembly().isEmpty()).isTrue();
      assertThat(staleRead(cluster, 3).getOutcome()).isEqualTo(Outcome.OUTCOME_NOT_APPLIED);

      assertThat(found(cluster, 3).join()).isTrue();
      assertThat(cluster.write("append a new").getIndex()).isGreaterThan(INDEX);
      cluster.nodes.keySet().forEach(cluster::powerLoss);
      cluster.startAll();
      assertThat(cluster.nodes.get(3).assembly().isEmpty()).isFalse();
      assertThat(cluster.read("get a")).isEqualTo("old,new");
      assertThat(seeds(cluster, 1).list().getFoundedList()).containsExactly(seed(1, 2, 3));
      seeds(cluster, 1).discard(ID);
      assertThat(cluster.nodes.get(1).disk.files().keySet()).noneMatch(p -> p.contains("seeds"));
    }
  }

  @Test
  void aNodeThatLosesItsDiskCatchesUpWithTheHighTerm() throws IOException {
    try (RuntimeCluster cluster = emptyNodes(1, 3)) {
      for (int id = 1; id <= 3; id++) {
        stage(cluster, id, seed(1, 2, 3));
        found(cluster, id).join();
      }
      int lost = cluster.followerOf(cluster.awaitLeader(GROUP));
      cluster.write("append a new");
      cluster.kill(lost);
      cluster.wipe(lost, false);
      cluster.start(lost);
      cluster.await("equal states", 5_000, () -> cluster.statesAreEqual(GROUP));
    }
  }

  @Test
  void aReplicaWithEntriesIsNeverReplaced() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      cluster.write("set a kept");
      stage(cluster, 1, seed(1));
      assertThat(found(cluster, 1).join()).isFalse();
      cluster.powerLoss(1);
      cluster.start(1);
      assertThat(cluster.read("get a")).isEqualTo("kept");
    }
  }

  @Test
  void aNodeThatHasDeletedTheGroupFoundsItOnASeed() throws IOException {
    try (RuntimeCluster cluster = new RuntimeCluster(1, 1, 1).startAll()) {
      cluster.write("set a deleted");
      CompletableFuture<Boolean> deleted = cluster.nodes.get(1).assembly().deleteReplica(GROUP, 0);
      cluster.await("the deletion", deleted::isDone);
      stage(cluster, 1, seed(1));
      assertThat(found(cluster, 1).join()).isTrue();
      assertThat(cluster.read("get a")).isEqualTo("old");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("slow")
  void aNodeThatStopsAtAnyStepFinishesWhenAskedAgain(boolean losesPower) throws IOException {
    boolean finished = false;
    int steps = 0;
    for (; !finished; steps++) {
      try (RuntimeCluster cluster = emptyNodes(steps, 1)) {
        SimulatedDisk disk = cluster.nodes.get(1).disk;
        AtomicInteger left = new AtomicInteger(steps);
        disk.setFaults((_, _) -> {
          if (left.getAndDecrement() <= 0) {
            throw new IOException("stopped");
          }
        });
        try {
          stage(cluster, 1, seed(1));
          finished = !runsIntoFault(cluster);
        } catch (IOException _) {
          // The disk failed while the node was receiving the seed.
        }
        disk.setFaults(SimulatedDisk.Faults.NONE);
        restart(cluster, losesPower);
        if (cluster.replica(1, GROUP).getLastIndex() == 0) {
          assertThat(finished).isFalse();
          if (seeds(cluster, 1).list().getSealedCount() == 0) {
            stage(cluster, 1, seed(1));
          }
          assertThat(found(cluster, 1).join()).isTrue();
        }
        cluster.write("append a new");
        // A second bootstrap from the seed would lose that write.
        restart(cluster, true);
        assertThat(cluster.read("get a")).isEqualTo("old,new");
        assertThat(disk.files().keySet()).noneMatch(path -> path.contains("/files/"));
      }
    }
    assertThat(steps).isGreaterThan(40);
  }

  private static boolean runsIntoFault(RuntimeCluster cluster) {
    return found(cluster, 1).isCompletedExceptionally();
  }

  private static void restart(RuntimeCluster cluster, boolean losesPower) throws IOException {
    if (losesPower) {
      cluster.powerLoss(1);
    } else {
      cluster.kill(1);
    }
    cluster.nodes.get(1).fatal.clear();
    cluster.start(1);
  }

  @Test
  void badSeedsAreRefused() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    Seeds seeds = new Seeds(disk, 1);
    Seed.Builder outside = seed(1).toBuilder();
    outside.getFilesBuilder(0).setName("../IDENTITY");
    for (Seed bad : Set.of(seed(2, 3), seed(1).toBuilder().setIndex(0).build(), outside.build())) {
      assertThatIllegalArgumentException().isThrownBy(() -> seeds.begin(bad));
    }
    assertThatIllegalArgumentException().isThrownBy(() -> seeds.write(chunk(STATE)));
    assertThat(disk.files()).isEmpty();

    seeds.begin(seed(1));
    assertThatIllegalArgumentException().isThrownBy(() -> seeds.write(chunk(STATE.concat(STATE))));
    seeds.write(chunk(STATE.substring(1)));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> seeds.seal(ID))
        .withMessage("state of g1 does not match its checksum");
    assertThat(seeds.list().getSealedList()).isEmpty();

    disk.setQuotaBytes(1 << 20);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> seeds.begin(seed(1)))
        .withMessageContaining("the disk has");
  }
}
