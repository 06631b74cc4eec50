package dev.flotilla.common.slot;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class SlotsTest {

  /**
   * Test vectors from the Redis Cluster specification and CRC catalogues. The key-to-slot mapping
   * must never change.
   */
  @Test
  void matchesTheVectorsOtherClusterClientsUse() {
    assertThat(slot("123456789")).isEqualTo(0x31C3 % Slots.COUNT);
    assertThat(slot("foo")).isEqualTo(12182);
    assertThat(slot("bar")).isEqualTo(5061);
    assertThat(slot("")).isZero();
  }

  @Test
  void onlyTheTagIsHashedWhenThereIsOne() {
    assertThat(slot("{user1000}.following")).isEqualTo(slot("user1000"));
    assertThat(slot("{user1000}.followers")).isEqualTo(slot("{user1000}.following"));
    assertThat(slot("foo{bar}{zap}")).isEqualTo(slot("bar"));
    assertThat(slot("foo{{bar}}zap")).isEqualTo(slot("{bar"));
  }

  @Test
  void anEmptyOrUnclosedTagIsNoTag() {
    assertThat(slot("foo{}{bar}")).isEqualTo(crcOfWhole("foo{}{bar}"));
    assertThat(slot("foo{bar")).isEqualTo(crcOfWhole("foo{bar"));
  }

  private static int slot(String key) {
    return Slots.of(key.getBytes(StandardCharsets.UTF_8));
  }

  /** Computes the slot of the whole key, ignoring hash tags, with a bitwise reference CRC16. */
  private static int crcOfWhole(String key) {
    int crc = 0;
    for (byte b : key.getBytes(StandardCharsets.UTF_8)) {
      crc ^= (b & 0xFF) << 8;
      for (int i = 0; i < 8; i++) {
        crc = (crc & 0x8000) != 0 ? (crc << 1) ^ 0x1021 : crc << 1;
        crc &= 0xFFFF;
      }
    }
    return crc % Slots.COUNT;
  }
}
