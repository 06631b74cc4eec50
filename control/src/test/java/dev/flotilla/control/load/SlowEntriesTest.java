package dev.flotilla.control.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SlowEntriesTest {
  private final SlowEntries log = new SlowEntries();

  private void add(long id, long micros) {
    log.add(SlowEntry.newBuilder().setId(id).setMicros(micros).build());
  }

  @Test
  void theSlowestEntryOutlastsQuickerOnesForADay() {
    log.applySettings(SlowSettings.newBuilder().setMaxEntries(8).build());
    add(1, 12_000_000);
    for (int id = 2; id <= 100; id++) {
      add(id, 100_000 + id);
    }
    assertThat(log.oldestFirst())
        .extracting(SlowEntry::getId)
        .containsExactly(1L, 93L, 94L, 95L, 96L, 97L, 98L, 99L, 100L);

    add(TimeUnit.DAYS.toMicros(2), 100_000);

    assertThat(log.oldestFirst()).hasSize(8).noneMatch(entry -> entry.getId() == 1);
  }

  @Test
  void aResetRemovesTheSlowestToo() {
    log.applySettings(SlowSettings.newBuilder().setMaxEntries(8).build());
    for (int id = 1; id <= 20; id++) {
      add(id, 100_000);
    }

    log.applySettings(SlowSettings.newBuilder().setMaxEntries(8).setGeneration(1).build());
    add(21, 100_000);

    assertThat(log.oldestFirst()).hasSize(1);
  }
}
