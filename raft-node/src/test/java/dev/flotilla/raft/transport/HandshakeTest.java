package dev.flotilla.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.raft.v1.Hello;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class HandshakeTest {
  private final Handshake handshake = new Handshake(1, 7, "shop");

  @Test
  void aRefusalQuotesOnlyWellFormedClusterNames() {
    assertThat(validationError("bank"))
        .isEqualTo("node 2 belongs to cluster 'bank', node 1 to cluster 'shop'");
    assertThat(validationError("x\n2026-01-01 ERROR forged"))
        .isEqualTo("node 2 belongs to no cluster, node 1 to cluster 'shop'");
    assertThat(validationError("x".repeat(1 << 20))).hasSizeLessThan(100);
  }

  @Test
  void thePreviousReleaseIsAcceptedUntilTheUpgradeIsFinalized() throws IOException {
    Hello old = helloOfRelease(Levels.MINIMUM);
    handshake.level().raiseFormat(Levels.NEWEST);
    assertThat(handshake.newHello(2).getProtocolVersion()).isEqualTo(Levels.MINIMUM);
    assertThat(handshake.accept(old, 2)).isEmpty();

    handshake.level().raiseLevel(Levels.NEWEST);
    assertThat(handshake.isOutdated(old)).isTrue();
    assertThat(handshake.accept(old, 2))
        .contains(
            "node 2 speaks protocol version %d, node 1 version %d"
                .formatted(Levels.MINIMUM, Levels.NEWEST));
  }

  @Test
  void olderReleasesAreNeverAccepted() {
    assertThat(handshake.accept(helloOfRelease(Levels.MINIMUM - 1), 2)).isPresent();
  }

  private static Hello helloOfRelease(int level) {
    return new Handshake(2, 9, "shop")
        .newHello(1).toBuilder().setProtocolVersion(level).setNewestVersion(level).build();
  }

  @Test
  void aNodeFromBeforeARestoreIsRefusedAndAnEmptyOneJoins() throws IOException {
    Handshake restored = new Handshake(2, 9, "shop");
    restored.level().allowGenerationChangeWhile(() -> true);
    Hello before = handshake.newHello(2);
    assertThat(restored.accept(before, 1)).isEmpty();
    assertThat(restored.level().joinGeneration(0xabc)).isTrue();
    assertThat(restored.hasOtherGeneration(before)).as("an open stream ends").isTrue();
    assertThat(restored.accept(before, 1).orElseThrow())
        .startsWith("node 1 is of generation 0, node 2 of generation abc");
    assertThat(handshake.accept(restored.newHello(1), 2)).isPresent();

    handshake.level().allowGenerationChangeWhile(() -> true);
    assertThat(handshake.accept(restored.newHello(1), 2)).isEmpty();
    assertThat(restored.accept(handshake.newHello(2), 1)).isEmpty();
  }

  @Test
  void aRemovedNodeIsRefusedUnlessItHasAnotherFolder() {
    handshake.removed().put(2, 9L);

    assertThat(handshake.accept(new Handshake(2, 9, "shop").newHello(1), 2))
        .contains("node 2 was removed from the cluster");
    assertThat(handshake.accept(new Handshake(2, 10, "shop").newHello(1), 2)).isEmpty();
  }

  @Test
  void aNodeLearnsTheLevelFromItsOwnClusterOnly() throws IOException {
    Handshake ahead = new Handshake(2, 9, "shop");
    ahead.level().raiseLevel(Levels.NEWEST);
    assertThat(ahead.accept(handshake.newHello(2), 1)).isEmpty();

    Hello greeting = ahead.newHello(1);
    assertThat(handshake.accept(greeting.toBuilder().setClusterId("bank").build(), 2)).isPresent();
    assertThat(handshake.accept(greeting.toBuilder().setProtocolVersion(99).build(), 2))
        .isPresent();
    assertThat(handshake.level().format()).isEqualTo(Levels.MINIMUM);

    assertThat(handshake.accept(greeting, 2)).isEmpty();
    assertThat(handshake.level().format()).isEqualTo(Levels.NEWEST);
    assertThat(handshake.level().level()).isEqualTo(Levels.NEWEST);
  }

  private String validationError(String cluster) {
    Hello greeting = new Handshake(2, 9, cluster).newHello(1);
    return handshake.validationError(greeting, 2).orElseThrow();
  }
}
