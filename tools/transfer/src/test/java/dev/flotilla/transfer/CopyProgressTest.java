package dev.flotilla.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class CopyProgressTest {
  private final List<String> lines = new ArrayList<>();
  private long seconds;

  @Test
  void theTimeLeftFollowsFromTheRateAndLinesAreSpaced() {
    CopyProgress progress =
        new CopyProgress(
            "copied", () -> seconds * 1_000_000_000, Duration.ofSeconds(5), lines::add);
    progress.update(1, 0.001);
    seconds = 1_500;
    progress.update(250, 0.25);
    progress.update(251, 0.26);
    seconds = 1_600;
    progress.update(300, 0);

    assertThat(lines)
        .containsExactly("copied: 250 keys, 25 %, about 1 h 15 min left", "copied: 300 keys");
  }
}
