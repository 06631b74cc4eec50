package dev.flotilla.balancer.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RedisSlowLogTest {
  private final RedisSlowLog log = new RedisSlowLog();

  private static SlowEntry entry(String balancer, long endMicros, long commands) {
    return SlowEntry.newBuilder()
        .setProtocol(CallerProtocol.REDIS.text())
        .setBalancer(balancer)
        .setId(endMicros)
        .setRedisCommands(commands)
        .build();
  }

  private List<String> update(long generation, SlowEntry... entries) {
    SlowSettings settings = SlowLog.DEFAULTS.toBuilder().setGeneration(generation).build();
    return log.update(settings, List.of(entries), "own").stream()
        .map(each -> each.number() + " " + each.entry().getBalancer())
        .toList();
  }

  @Test
  void lateEntryGetsTheNextNumberAndKeepsItDuringAnOutage() {
    SlowEntry own = entry("own", 2_000, 1);
    SlowEntry late = entry("other", 1_000, 500);
    assertThat(update(0, own)).containsExactly("0 own");

    assertThat(update(0, late, own)).containsExactly("1 other", "0 own");
    assertThat(update(0, own)).containsExactly("1 other", "0 own");
    assertThat(update(0, late, own)).containsExactly("1 other", "0 own");
  }

  @Test
  void numbersCountUnloggedCommandsAndSurviveRestartsOfOthers() {
    assertThat(update(0, entry("own", 1, 10), entry("other", 2, 7), entry("other", 3, 207)))
        .containsExactly("210 other", "10 other", "9 own");
    assertThat(update(0, entry("other", 4, 1), entry("old", 5, 0), entry("old", 6, 0)))
        .startsWith("213 old", "212 old", "211 other");
  }

  @Test
  void resetKeepsTheCountAndIgnoresOlderFetches() {
    update(0, entry("own", 1, 1));

    assertThat(update(1)).isEmpty();
    assertThat(update(0, entry("own", 2, 2))).isEmpty();
    assertThat(update(1, entry("own", 3, 3))).containsExactly("2 own");
  }
}
