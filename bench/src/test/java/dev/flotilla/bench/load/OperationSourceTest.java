package dev.flotilla.bench.load;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.driver.LoadOperation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class OperationSourceTest {

  private final Dataset data = new Dataset("bench-", 50, 20);

  private static OperationSource.Factory uniform(Mix mix, Dataset data) {
    return OperationSource.mixed(mix, Distribution.UNIFORM, data, 1);
  }

  @Test
  void keysHaveFixedWidth() {
    assertThat(new String(data.key(7), US_ASCII)).isEqualTo("bench-0000007");
  }

  @Test
  void aValueBeginsWithItsKeysNumberAndHasTheLengthAsked() {
    OperationSource sets = uniform(Mix.SET, data).create(0, 1);
    for (int i = 0; i < 100; i++) {
      LoadOperation.Set set = (LoadOperation.Set) sets.next(0);
      assertThat(set.value()).hasSize(20);
      String number = new String(set.key(), US_ASCII).substring("bench-".length());
      assertThat(new String(set.value(), US_ASCII)).startsWith("0" + number);
    }
  }

  @Test
  void valuesMayBeShorterThanTheirTag() {
    for (int length : new int[] {0, 1, 8}) {
      LoadOperation.Set set =
          (LoadOperation.Set)
              uniform(Mix.SET, new Dataset("bench-", 50, length)).create(0, 1).next(0);
      assertThat(set.value()).hasSize(length);
    }
  }

  @Test
  void drawsEveryKeyAboutEquallyOften() {
    OperationSource gets = uniform(Mix.GET, data).create(0, 1);
    Map<String, Integer> counts = new HashMap<>();
    for (int i = 0; i < 50_000; i++) {
      counts.merge(new String(gets.next(0).key(), US_ASCII), 1, Integer::sum);
    }
    assertThat(counts).hasSize(50);
    assertThat(counts.values()).allMatch(count -> count > 800 && count < 1_200);
  }

  @Test
  void drawsAreReproduciblePerLoopAndDifferBetweenLoops() {
    OperationSource.Factory factory = uniform(Mix.SET, data);
    LoadOperation.Set first = (LoadOperation.Set) factory.create(0, 2).next(0);
    LoadOperation.Set other = (LoadOperation.Set) factory.create(1, 2).next(0);
    LoadOperation.Set again = (LoadOperation.Set) factory.create(0, 2).next(0);
    assertThat(first.value()).isEqualTo(again.value()).isNotEqualTo(other.value());
  }

  @Test
  void theLoadSetsEveryKeyOnceAcrossLoopsAndOffersFailedOnesAgain() {
    OperationSource.Factory factory = OperationSource.everyKey(data, 1);
    Set<String> seen = new HashSet<>();
    for (int loop = 0; loop < 3; loop++) {
      OperationSource load = factory.create(loop, 3);
      LoadOperation first = load.next(0);
      load.onFailure(0, first);
      for (LoadOperation next = load.next(0); next != null; next = load.next(0)) {
        assertThat(seen.add(new String(next.key(), US_ASCII))).isTrue();
      }
    }
    assertThat(seen).hasSize(50);
  }

  @Test
  void aKeyIsReadableWhenItAndAllBeforeItAreAcknowledged() {
    assertThat(List.of(data.allocate(), data.allocate(), data.allocate()))
        .containsExactly(50, 51, 52);
    data.acknowledge(52);
    data.acknowledge(51);
    assertThat(data.readableCount()).isEqualTo(50);
    data.acknowledge(50);
    assertThat(data.readableCount()).isEqualTo(53);
    assertThat(data.initialCount()).isEqualTo(50);
  }
}
