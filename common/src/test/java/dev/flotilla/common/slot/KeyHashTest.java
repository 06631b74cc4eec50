package dev.flotilla.common.slot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class KeyHashTest {
  private static long of(String key) {
    return KeyHash.of(ByteString.copyFromUtf8(key));
  }

  /** A balancer that disagreed with a node of another release would miss changes. */
  @Test
  void theHashesNeverChange() {
    assertThat(of("")).isEqualTo(0xefd01f60ba992926L);
    assertThat(of("a")).isEqualTo(0x82a2a958a9bece5bL);
    assertThat(of("foobar")).isEqualTo(0x2c22194922d1672bL);
    assertThat(of("redis/0/user:1")).isEqualTo(0x8070d1cec04bc2edL);
    assertThat(KeyHash.of(ByteString.fromHex("0080ff"))).isEqualTo(0xe2fc73ccef917a07L);
  }
}
