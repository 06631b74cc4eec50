package dev.flotilla.common.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PerGroupTest {
  @Test
  void onlyTheGroupsInUseHaveValuesHoweverHighTheirIds() {
    List<Integer> created = new ArrayList<>();
    PerGroup<String> names =
        new PerGroup<>(group -> {
          created.add(group);
          return "g" + group;
        });

    assertThat(IntStream.of(1_002, 2, 1_002, 0, 2).mapToObj(names::of))
        .containsExactly("g1002", "g2", "g1002", "g0", "g2");
    assertThat(created).containsExactly(1_002, 2, 0);
    assertThat(names.values()).containsExactly("g0", "g2", "g1002");
  }
}
