package dev.flotilla.raft.log;

import static dev.flotilla.raft.log.Logs.base;
import static dev.flotilla.raft.log.Logs.entries;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.env.Disk.OpenMode;
import dev.flotilla.raft.env.DiskFile;
import dev.flotilla.raft.env.SimulatedDisk;
import dev.flotilla.testing.Fuzzer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** H34: a slightly corrupted file is either rejected or yields a state that was once written. */
@Isolated("the fuzzer reads System.out")
final class LogFuzzTest {
  private final SimulatedDisk disk = new SimulatedDisk();
  private final List<Map<Integer, LogModel.Group>> states = new ArrayList<>();

  @Test
  void aCorruptLastSegmentIsRefusedOrRecoversASyncedState() throws IOException {
    write();
    List<String> names = Logs.segments(disk);
    fuzz("last log segment", names.getLast(), states);
  }

  /** Later segments hold acknowledged entries, so recovery must not drop any part of this one. */
  @Test
  void aCorruptEarlierSegmentIsRefusedOrLosesNothing() throws IOException {
    write();
    List<String> names = Logs.segments(disk);
    fuzz("earlier log segment", names.get(1), states.subList(states.size() - 1, states.size()));
  }

  private void write() throws IOException {
    WriteAheadLog log = Logs.open(disk);
    log.create(1, base(0, 0));
    log.create(2, base(5, 1)).setHardState(new HardState(3, 2));
    log.sync();
    for (long index = 1; index <= 24; index++) {
      log.group(1).orElseThrow().append(entries(index, index, 1));
      log.sync();
      states.add(LogModel.of(log));
    }
    disk.kill();
  }

  private void fuzz(String name, String segment, List<Map<Integer, LogModel.Group>> valid)
      throws IOException {
    String path = Logs.DIRECTORY + "/" + segment;
    Fuzzer.of(name)
        .allow(LogDamagedException.class)
        .allow(ForeignLogException.class)
        .example(disk.content(path))
        .run(input -> {
          SimulatedDisk copy = disk.durableImage();
          replace(copy, path, input);
          assertThat(LogModel.of(Logs.open(copy))).isIn(valid);
        });
  }

  @Test
  void aCorruptReplicaFileIsRefusedOrYieldsASavedTermAndVote() throws IOException {
    String folder = "groups/g3";
    ReplicaRecord first = new ReplicaRecord(77, false, new HardState(4, 2));
    ReplicaRecord second = new ReplicaRecord(77, false, new HardState(5, 1));
    ReplicaFile file = ReplicaFile.create(disk, folder, Logs.IDENTITY, 3, first);
    byte[] older = disk.content(folder + "/replica-a");
    file.saveHardState(second.hardState());
    file.close();
    Fuzzer.of("term and vote")
        .allow(ReplicaDamagedException.class)
        .example(older)
        .example(disk.content(folder + "/replica-a"))
        .run(input -> {
          SimulatedDisk copy = disk.durableImage();
          replace(copy, folder + "/replica-a", input);
          replace(copy, folder + "/replica-b", input);
          Optional<ReplicaFile> opened = ReplicaFile.open(copy, folder, Logs.IDENTITY, 3);
          assertThat(opened.orElseThrow().record()).isIn(first, second);
        });
  }

  private static void replace(SimulatedDisk disk, String path, byte[] content) throws IOException {
    disk.delete(path);
    try (DiskFile file = disk.open(path, OpenMode.CREATE_NEW)) {
      file.write(0, ByteBuffer.wrap(content));
    }
  }
}
