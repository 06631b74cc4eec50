package dev.flotilla.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WatchPositionTest {
  private static String text(int groups) {
    return IntStream.rangeClosed(1, groups)
        .mapToObj(id -> id + ":7")
        .collect(Collectors.joining(","));
  }

  @Test
  void aPositionInThousandsOfGroupsIsRead() {
    assertThat(WatchPosition.parse(text(4_096)).orElseThrow()).hasToString(text(4_096));
  }

  @Test
  void malformedOrOversizedPositionsAreRejected() {
    assertThat(List.of("", "1:2,", "1:2,,3:4", "1:-2", "a", text(4_097)))
        .allMatch(text -> WatchPosition.parse(text).isEmpty());
  }
}
