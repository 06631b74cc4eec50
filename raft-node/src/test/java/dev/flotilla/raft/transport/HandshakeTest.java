package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.raft.v1.Hello;
import org.junit.jupiter.api.Test;

final class HandshakeTest {
  private final Handshake handshake = new Handshake(1, 7, "shop");

  @Test
  void aRefusalQuotesNamesOnly() {
    assertThat(validationError("bank"))
        .isEqualTo("node 2 belongs to cluster 'bank', node 1 to cluster 'shop'");
    assertThat(validationError("x\n2026-01-01 ERROR forged"))
        .isEqualTo("node 2 belongs to no cluster, node 1 to cluster 'shop'");
    assertThat(validationError("x".repeat(1 << 20))).hasSizeLessThan(100);
  }

  private String validationError(String cluster) {
    Hello greeting = new Handshake(2, 9, cluster).greeting(1);
    return handshake.validationError(greeting, 2).orElseThrow();
  }
}
