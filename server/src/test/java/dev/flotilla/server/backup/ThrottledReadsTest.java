package dev.flotilla.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.task.NodeBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ThrottledReadsTest {
  private static final long MILLI = 1_000_000;

  private long now;
  private long requests;
  private final List<Long> delays = new ArrayList<>();
  private final List<Runnable> due = new ArrayList<>();
  private final ThrottledReads reads =
      new ThrottledReads(
          () -> now,
          new NodeBudget(() -> now, () -> requests),
          (nanos, task) -> {
            delays.add(nanos);
            due.add(task);
          });

  private String readFor100Millis() {
    now += 100 * MILLI;
    return "data";
  }

  @Test
  void anAnswerWaitsOnlyWhileTheNodeServesClients() throws Exception {
    assertThat(reads.read(0, this::readFor100Millis)).isCompletedWithValue("data");

    requests += 1_000;
    CompletableFuture<String> answer = reads.read(0, this::readFor100Millis);
    assertThat(answer).isNotDone();
    assertThat(delays).containsExactly(900 * MILLI);
    due.getFirst().run();
    assertThat(answer).isCompletedWithValue("data");
  }
}
