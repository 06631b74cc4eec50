package dev.flotilla.bench.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BlockDeviceTest {

  @Test
  void aMinorNumberHasBitsOnBothSidesOfTheMajor() {
    assertThat(BlockDevice.name(0xfe00)).isEqualTo("254:0");
    assertThat(BlockDevice.name(0x11032c)).isEqualTo("259:300");
  }

  @Test
  void theSeventhCounterHasTheWrittenSectors(@TempDir Path folder) throws IOException {
    Path stat = Files.writeString(folder.resolve("stat"), "   1  2  3  4  5  6  70  8  0  10\n");

    assertThat(new BlockDevice(stat).writtenBytes()).isEqualTo(70 * 512);
  }
}
