package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ThreadPrioritiesTest {
  @TempDir private Path process;
  private ThreadPriorities priorities;

  @BeforeEach
  void startAtNiceFive() throws IOException {
    Files.writeString(
        process.resolve("stat"),
        "41 (java (25) x) S 1 41 41 0 -1 4194304 1 2 3 4 5 6 7 8 25 5 30 0 99 100 200\n");
    priorities = new ThreadPriorities(process);
    thread("41", "java");
    thread("43", "C1 CompilerThre");
  }

  @Test
  void backgroundThreadsAreLoweredOnceFromThePriorityOfTheProcess() throws IOException {
    thread("42", "C2 CompilerThre");
    thread("44", "rocksdb:low");
    thread("45", "n1-applier-1");

    assertThat(nextCommands()).containsExactly("renice -n 10 -p 44", "renice -n 15 -p 42");
    assertThat(nextCommands()).isEmpty();
  }

  @Test
  void aProcessWithoutBackgroundThreadsRunsNothing() throws IOException {
    assertThat(nextCommands()).isEmpty();
  }

  @Test
  void aThreadThatStartsWithItsCreatorsNameIsLoweredOnceItHasItsOwn() throws IOException {
    thread("50", "n1-applier-1");
    assertThat(nextCommands()).isEmpty();
    thread("50", "state-writer");

    assertThat(nextCommands()).containsExactly("renice -n 10 -p 50");
  }

  @Test
  void aThreadThatEndsDuringTheListingIsSkipped() throws IOException {
    Files.createDirectories(process.resolve("task/50"));
    thread("51", "state-reader");

    assertThat(nextCommands()).containsExactly("renice -n 10 -p 51");
  }

  private List<String> nextCommands() throws IOException {
    return priorities.nextCommands().stream().map(words -> String.join(" ", words)).toList();
  }

  private void thread(String id, String name) throws IOException {
    Path folder = Files.createDirectories(process.resolve("task").resolve(id));
    Files.writeString(folder.resolve("comm"), name + "\n");
  }
}
