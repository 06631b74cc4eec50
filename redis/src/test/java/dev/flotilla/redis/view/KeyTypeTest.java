package dev.flotilla.redis.view;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.kv.v1.ValueType;
import org.junit.jupiter.api.Test;

class KeyTypeTest {
  @Test
  void everyStoredNumberHasItsDescription() {
    for (ValueType stored : ValueType.values()) {
      assertThat(KeyType.of(stored).stored()).isEqualTo(stored);
    }
  }

  @Test
  void collectionsHaveRedissNames() {
    assertThat(KeyType.collections())
        .map(KeyType::redisName)
        .containsExactly("hash", "list", "set", "zset", "stream");
  }
}
