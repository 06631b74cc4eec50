package dev.flotilla.raft.log;

import static dev.flotilla.raft.log.Logs.base;
import static dev.flotilla.raft.log.Logs.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.HardState;
import dev.flotilla.raft.env.SimulatedDisk;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Pins the WAL's on-disk format, which later versions must be able to read. */
final class LogFormatTest {
  @Test
  void theBytesOfAKnownLogNeverChange() throws IOException {
    SimulatedDisk disk = new SimulatedDisk();
    WriteAheadLog log = Logs.open(disk);
    GroupLog group = log.create(5, base(6, 2));
    group.setHardState(new HardState(3, 1));
    group.append(List.of(entry(7, 3, "seven")));
    log.sync();
    byte[] content = disk.content("wal/0000000000000001.wal");
    HexFormat hex = HexFormat.of();
    assertThat(hex.formatHex(Arrays.copyOfRange(content, 0, 32)))
        .isEqualTo("464c5753d3f200250300000001000000efcdab00000000000100000000000000");
    assertThat(hex.formatHex(Arrays.copyOfRange(content, 512, 592)))
        .isEqualTo(
            "464c57423f10092e0100000000000000010000000000000001000000000000002800000000000000"
                + "a314564a000000000700000000000000000000000000000000000000000000000000000000000000");
    assertThat(hex.formatHex(Arrays.copyOfRange(content, 1024, 1024 + 40 + 49 + 40 + 45)))
        .isEqualTo(
            "464c57428d165792010000000000000002000000000000000200000000000000860000003f10092e"
                + "53014a1d090000000300000005000000020000000000000006000000000000000000000000000000"
                + "010301020300000000dff1c099000000000200000005000000030000000000000001000000000000"
                + "0000000000000000004c444958050000000101000005000000030000000000000007000000000000"
                + "00ef03000000000000736576656e");
  }

  @Test
  void segmentNamesSortLikeTheirNumbers() {
    assertThat(LogFormat.segmentName(255)).isEqualTo("00000000000000ff.wal");
    assertThat(LogFormat.sequenceOf("00000000000000ff.wal")).isEqualTo(255);
    assertThat(LogFormat.isSegmentName("00000000000000ff.wal")).isTrue();
    assertThat(LogFormat.isSegmentName("00000000000000ff.wal.tmp")).isFalse();
    assertThat(LogFormat.isSegmentName("notes.wal")).isFalse();
  }
}
