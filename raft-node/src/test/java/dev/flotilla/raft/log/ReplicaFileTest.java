package dev.flotilla.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests that a replica's term, vote and identity, stored in two copies, survive crashes and
 * corruption.
 */
final class ReplicaFileTest {
  private static final String FOLDER = "groups/g3";
  private static final String A = FOLDER + "/replica-a";
  private static final String B = FOLDER + "/replica-b";

  /**
   * A simulated power loss. Extends {@code Error} so that the code under test does not handle it.
   */
  private static final class PowerLoss extends Error {
    private static final long serialVersionUID = 1L;
  }

  private final SimulatedDisk disk = new SimulatedDisk();

  private ReplicaFile create() throws IOException {
    return ReplicaFile.create(
        disk, FOLDER, Logs.IDENTITY, 3, new ReplicaRecord(77, false, new HardState(4, 2)));
  }

  private static ReplicaRecord reopened(SimulatedDisk disk) throws IOException {
    try (ReplicaFile file = ReplicaFile.open(disk, FOLDER, Logs.IDENTITY, 3).orElseThrow()) {
      return file.record();
    }
  }

  @Test
  void theStoredRecordSurvivesAPowerLoss() throws IOException {
    assertThat(ReplicaFile.open(disk, FOLDER, Logs.IDENTITY, 3)).isEmpty();
    ReplicaFile file = create();
    file.saveHardState(new HardState(5, 0));
    file.saveHardState(new HardState(5, 1));
    disk.crashLosingAllUnsynced();
    assertThat(reopened(disk)).isEqualTo(new ReplicaRecord(77, false, new HardState(5, 1)));
  }

  @Test
  void aNewIncarnationAndItsRejoiningFlagAreDurable() throws IOException {
    ReplicaFile file = create();
    file.renew(78, new HardState(6, 2));
    disk.crashLosingAllUnsynced();
    assertThat(reopened(disk)).isEqualTo(new ReplicaRecord(78, true, new HardState(6, 2)));
    file = ReplicaFile.open(disk, FOLDER, Logs.IDENTITY, 3).orElseThrow();
    file.clearRejoining();
    disk.crashLosingAllUnsynced();
    assertThat(reopened(disk)).isEqualTo(new ReplicaRecord(78, false, new HardState(6, 2)));
  }

  /** H10, H11: a granted vote is durable, and either copy is enough to recover it. */
  @Test
  void anyFlippedBitInOneCopyIsRepairedFromTheOther() throws IOException {
    create().saveHardState(new HardState(9, 3));
    disk.kill();
    for (String path : new String[] {A, B}) {
      for (int at = 0; at < 512; at++) {
        SimulatedDisk copy = disk.durableImage();
        copy.flipBit(path, at, at % 8);
        assertThat(reopened(copy)).isEqualTo(new ReplicaRecord(77, false, new HardState(9, 3)));
        copy.flipBit(path.equals(A) ? B : A, 50, 1);
        assertThat(reopened(copy)).isEqualTo(new ReplicaRecord(77, false, new HardState(9, 3)));
      }
    }
  }

  @Test
  void aMissingCopyIsMadeAnew() throws IOException {
    create();
    disk.kill();
    disk.delete(A);
    assertThat(reopened(disk).hardState()).isEqualTo(new HardState(4, 2));
    disk.delete(B);
    assertThat(reopened(disk).hardState()).isEqualTo(new HardState(4, 2));
  }

  @Test
  void bothCopiesBadIsARefusalThatSaysWhy() throws IOException {
    create();
    disk.kill();
    disk.flipBit(A, 50, 1);
    disk.flipBit(B, 51, 1);
    assertThatThrownBy(() -> reopened(disk))
        .isInstanceOf(ReplicaDamagedException.class)
        .hasMessage(
            "both copies of term and vote of group 3 are unusable: groups/g3/replica-a fails its"
                + " checksum; groups/g3/replica-b fails its checksum");
  }

  @Test
  void aFolderOfAnotherNodeOrGroupIsRefused() throws IOException {
    create();
    disk.kill();
    assertThatThrownBy(() -> ReplicaFile.open(disk, FOLDER, new LogIdentity(2, 9), 3))
        .isInstanceOf(ReplicaDamagedException.class)
        .hasMessageContaining("belongs to group 3 of node 1 in another folder");
    assertThatThrownBy(() -> ReplicaFile.open(disk, FOLDER, Logs.IDENTITY, 4))
        .isInstanceOf(ReplicaDamagedException.class);
  }

  /** Injects a power loss at a random disk operation. Every completed save must survive. */
  @Test
  void aPowerLossInTheMiddleLeavesTheOldRecordOrTheNew() throws IOException {
    for (long seed = 0; seed < 200; seed++) {
      SimulatedDisk each = new SimulatedDisk();
      each.setTearWholeSectors(seed % 2 == 0);
      SplittableRandom random = new SplittableRandom(seed);
      int[] left = {random.nextInt(40)};
      each.setFaults((operation, path) -> {
        if (left[0]-- == 0) {
          throw new PowerLoss();
        }
      });
      HardState told = HardState.INITIAL;
      boolean created = false;
      try {
        ReplicaFile file =
            ReplicaFile.create(
                each, FOLDER, Logs.IDENTITY, 3, new ReplicaRecord(5, false, HardState.INITIAL));
        created = true;
        for (int term = 1; term < 20; term++) {
          file.saveHardState(new HardState(term, 1));
          told = new HardState(term, 1);
        }
      } catch (PowerLoss e) {
        each.setFaults(SimulatedDisk.Faults.NONE);
      }
      each.setFaults(SimulatedDisk.Faults.NONE);
      each.crash(random);
      var found = ReplicaFile.open(each, FOLDER, Logs.IDENTITY, 3);
      if (created || found.isPresent()) {
        assertThat(found.orElseThrow().record().hardState().term())
            .isBetween(told.term(), told.term() + 1);
      }
    }
  }

  /**
   * Found by the simulator, seed 8001054: one copy was torn by a power loss, and the power failed
   * again while the other one, the only good one, was being written over.
   */
  @Test
  void powerLossesOneAfterTheOtherNeverTakeBothCopies() throws IOException {
    for (long seed = 0; seed < 300; seed++) {
      SimulatedDisk each = new SimulatedDisk();
      each.setTearWholeSectors(true);
      SplittableRandom random = new SplittableRandom(seed);
      ReplicaFile.create(
              each, FOLDER, Logs.IDENTITY, 3, new ReplicaRecord(5, false, HardState.INITIAL))
          .close();
      each.crashLosingAllUnsynced();
      long told = 0;
      for (int life = 0; life < 20; life++) {
        int[] left = {random.nextInt(24)};
        each.setFaults((operation, path) -> {
          if (left[0]-- == 0) {
            throw new PowerLoss();
          }
        });
        try {
          ReplicaFile file = ReplicaFile.open(each, FOLDER, Logs.IDENTITY, 3).orElseThrow();
          assertThat(file.record().hardState().term()).isBetween(told, told + 1);
          told = file.record().hardState().term();
          while (true) {
            file.saveHardState(new HardState(told + 1, 1));
            told++;
          }
        } catch (PowerLoss e) {
          each.setFaults(SimulatedDisk.Faults.NONE);
        }
        if (random.nextInt(4) == 0) {
          each.kill();
        } else {
          each.crash(random);
        }
      }
    }
  }
}
