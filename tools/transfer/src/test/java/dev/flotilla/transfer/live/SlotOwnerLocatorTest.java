package dev.flotilla.transfer.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SlotOwnerLocatorTest {
  private static final String BEFORE =
      """
      a a:1@2 master - 0 0 1 connected 0-99
      b b:1@2 master - 0 0 2 connected 100-199
      c c:1@2 master - 0 0 3 connected 200-16383
      """;

  private static String locate(Map<String, String> views) {
    List<RedisClusterNode> nodes =
        RedisClusterNode.parse(RedisAddress.parse("", "redis://a:1"), BEFORE);
    return new SlotOwnerLocator(
            nodes.getFirst(),
            nodes,
            node ->
                Optional.ofNullable(views.get(node.host()))
                    .orElseThrow(() -> new OutageException("down", null)))
        .locate()
        .host();
  }

  @Test
  void aMasterThatDoesNotKnowOfItsReplacementIsOverruled() {
    assertThat(
            locate(
                Map.of(
                    "a",
                    BEFORE,
                    "c",
                    BEFORE.replace("a a:1@2 master - 0 0 1", "d d:1@2 master - 0 0 4"))))
        .isEqualTo("d");
  }

  @Test
  void aMasterInAMinorityIsNotConfirmed() {
    assertThatThrownBy(() -> locate(Map.of("a", BEFORE.replaceAll("[bc]:1@2 master", "$0,fail?"))))
        .isInstanceOf(OutageException.class);
  }
}
