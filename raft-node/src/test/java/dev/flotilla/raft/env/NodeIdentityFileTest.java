package dev.flotilla.raft.env;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.common.level.Levels;
import dev.flotilla.testing.Fuzzer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * H50: a data directory records its owner, and a replacement directory cannot be mistaken for the
 * original.
 */
@Isolated("the fuzzer reads System.out")
final class NodeIdentityFileTest {
  private final SimulatedDisk disk = new SimulatedDisk();

  private NodeIdentityFile open(String cluster, int node, long seed) throws IOException {
    return NodeIdentityFile.openOrCreate(
        disk, cluster, node, new SplittableRandom(seed), List.of("wal"));
  }

  @Test
  void theIncarnationIsDrawnOnceAndSurvivesEveryCrash() throws IOException {
    NodeIdentity first = open("c1", 3, 1).identity();
    disk.crashLosingAllUnsynced();
    assertThat(open("c1", 3, 2).identity()).isEqualTo(first);
  }

  @Test
  void theGenerationSurvivesACrashAndLaterChanges() throws IOException {
    assertThat(open("c1", 3, 1).generation()).isZero();
    open("c1", 3, 1).setGeneration(-7);
    disk.crashLosingAllUnsynced();
    open("c1", 3, 1).markLogCreated();
    assertThat(open("c1", 3, 1).generation()).isEqualTo(-7);
  }

  /** The previous release may have restored the cluster, and its upgrade may not be finalized. */
  @Test
  void joiningAGenerationKeepsTheFormatReadableByThePreviousRelease() throws IOException {
    NodeIdentityFile joined =
        NodeIdentityFile.openOrCreate(
            disk, "c1", 3, new SplittableRandom(1), List.of(), Levels.MINIMUM);
    NodeLevel level = NodeLevel.of(disk, joined);
    level.allowGenerationChangeWhile(() -> true);
    assertThat(level.joinGeneration(7)).isTrue();
    assertThat(level.format()).isEqualTo(Levels.MINIMUM);
    assertThat(open("c1", 3, 1).format()).isEqualTo(Levels.MINIMUM);
  }

  @Test
  void aNewFolderGetsAnotherIncarnation() throws IOException {
    NodeIdentity first = open("c1", 3, 1).identity();
    disk.delete("IDENTITY");
    assertThat(open("c1", 3, 2).identity()).isNotEqualTo(first);
  }

  @Test
  void anotherNodesOrClustersFolderIsRefused() throws IOException {
    open("c1", 3, 1);
    assertThatThrownBy(() -> open("c1", 4, 1))
        .isInstanceOf(NodeIdentityException.class)
        .hasMessage("the folder belongs to node 3, not to node 4");
    assertThatThrownBy(() -> open("c2", 3, 1))
        .isInstanceOf(NodeIdentityException.class)
        .hasMessage("the folder belongs to cluster 'c1', not to 'c2'");
  }

  @Test
  void fuzzedFilesAreRefusedOrYieldTheSameIdentity() throws IOException {
    NodeIdentity identity = open("c1", 3, 1).identity();
    Fuzzer.of("IDENTITY")
        .allow(NodeIdentityException.class)
        .example(disk.content("IDENTITY"))
        .run(input -> {
          disk.delete("IDENTITY");
          try (DiskFile file = disk.open("IDENTITY", Disk.OpenMode.CREATE_NEW)) {
            file.write(0, ByteBuffer.wrap(input));
          }
          assertThat(open("c1", 3, 2).identity()).isEqualTo(identity);
        });
  }

  @Test
  void everyFlippedBitIsNoticed() throws IOException {
    open("c1", 3, 1);
    int size = disk.content("IDENTITY").length;
    for (int position = 0; position < size; position++) {
      int bit = position % 8;
      disk.flipBit("IDENTITY", position, bit);
      assertThatThrownBy(() -> open("c1", 3, 1)).isInstanceOf(NodeIdentityException.class);
      disk.flipBit("IDENTITY", position, bit);
    }
    open("c1", 3, 1);
  }

  @Test
  void dataWithoutItsMarkerIsRefused() throws IOException {
    disk.createDirectories("wal");
    assertThatThrownBy(() -> open("c1", 3, 1))
        .isInstanceOf(NodeIdentityException.class)
        .hasMessageContaining("'wal'");
  }

  @Test
  void aFolderIsReadyOnceItsLogWasMade() throws IOException {
    NodeIdentityFile file = open("c1", 3, 1);
    assertThat(file.isLogCreated()).isFalse();
    assertThat(open("c1", 3, 1).isLogCreated()).isFalse();
    file.markLogCreated();
    disk.crashLosingAllUnsynced();
    NodeIdentityFile again = open("c1", 3, 9);
    assertThat(again.isLogCreated()).isTrue();
    assertThat(again.identity()).isEqualTo(file.identity());
  }

  @Test
  void aFolderStaysReadableByThePreviousReleaseUntilItIsRaised() throws IOException {
    NodeIdentityFile file =
        NodeIdentityFile.openOrCreate(
            disk, "c1", 3, new SplittableRandom(1), List.of(), Levels.MINIMUM);
    NodeLevel level = NodeLevel.of(disk, file);
    open("c1", 3, 1).markLogCreated();
    assertThat(lines()).first().asString().startsWith("flotilla-node " + Levels.MINIMUM + " ");

    level.raiseFormat(Levels.NEWEST);
    disk.crashLosingAllUnsynced();
    assertThat(lines().getFirst()).startsWith("flotilla-node " + Levels.NEWEST + " ");
    assertThat(open("c1", 3, 1).level()).isEqualTo(Levels.MINIMUM);

    level.raiseLevel(Levels.NEWEST);
    level.raiseLevel(Levels.MINIMUM);
    level.raiseFormat(Levels.MINIMUM);
    disk.crashLosingAllUnsynced();
    NodeIdentityFile again = open("c1", 3, 1);
    assertThat(List.of(again.format(), again.level())).containsOnly(Levels.NEWEST);
    assertThat(again.isLogCreated()).isTrue();
    assertThat(again.identity()).isEqualTo(file.identity());
  }

  @Test
  void foldersOfOtherFormatsAreRefusedAsSuchAndNotChanged() throws IOException {
    for (String firstLine :
        List.of("flotilla-node 1", "flotilla-node 2", "flotilla-node 99 (of a newer one)")) {
      String text = firstLine + "\ncluster c1\nnode 3\nincarnation 5\nstate ready\n";
      text += "crc32c %08x\n".formatted(DiskFiles.crc32c(UTF_8.encode(text)));
      DiskFiles.writeAtomically(disk, "IDENTITY", UTF_8.encode(text));
      assertThatThrownBy(() -> open("c1", 3, 1))
          .isInstanceOfSatisfying(
              NodeIdentityException.class,
              e -> assertThat(e.problem()).isEqualTo(NodeIdentityException.Problem.FORMAT));
      assertThat(lines()).isEqualTo(text.lines().toList());
    }
  }

  private List<String> lines() throws IOException {
    return new String(disk.content("IDENTITY"), UTF_8).lines().toList();
  }

  @Test
  void aCrashAtAnyMomentLeavesTheOldMarkerOrTheNewOne() throws IOException {
    for (int seed = 0; seed < 100; seed++) {
      SimulatedDisk disk = new SimulatedDisk();
      NodeIdentityFile file =
          NodeIdentityFile.openOrCreate(disk, "c1", 1, new SplittableRandom(seed), List.of());
      int[] left = {seed % 6};
      disk.setFaults((operation, path) -> {
        if (left[0]-- == 0) {
          throw new IllegalStateException("power loss");
        }
      });
      try {
        file.markLogCreated();
      } catch (IllegalStateException expected) {
        assertThat(expected).hasMessage("power loss");
      }
      disk.setFaults(SimulatedDisk.Faults.NONE);
      disk.crash(new SplittableRandom(seed));
      assertThat(
              NodeIdentityFile.openOrCreate(disk, "c1", 1, new SplittableRandom(), List.of())
                  .identity())
          .isEqualTo(file.identity());
    }
  }
}
