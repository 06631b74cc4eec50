package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.env.ManualClock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The log's segments are deleted with pauses, for which no other task waits. */
final class FileTasksTest {
  private static final long DELETION_NANOS = 10_000_000L;

  private final ManualClock clock = new ManualClock();
  private final FileTasks tasks = new FileTasks(clock::nanoTime);
  private final List<String> done = new ArrayList<>();

  @BeforeEach
  void queueTwoDeletions() {
    for (String name : List.of("first", "second")) {
      Runnable deletion =
          () -> {
            clock.advanceNanos(DELETION_NANOS);
            done.add(name);
          };
      tasks.add(deletion, /* isDeletion= */ true);
    }
  }

  @Test
  void aPauseFollowsEachDeletion() {
    long pauseNanos = tasks.runDue();
    assertThat(pauseNanos).isEqualTo(FileTasks.PAUSE_FACTOR * DELETION_NANOS);
    assertThat(done).containsExactly("first");

    clock.advanceNanos(pauseNanos);
    assertThat(tasks.runDue()).isEqualTo(Long.MAX_VALUE);
    assertThat(done).containsExactly("first", "second");
  }

  @Test
  void anotherTaskEndsThePauseAndKeepsTheOrder() {
    var _ = tasks.runDue();
    tasks.add(() -> done.add("creation"), /* isDeletion= */ false);

    assertThat(tasks.runDue()).isEqualTo(Long.MAX_VALUE);
    assertThat(done).containsExactly("first", "second", "creation");
  }
}
