package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompilerPriorityTest {
  @TempDir private Path process;

  @BeforeEach
  void startAtNiceFive() throws IOException {
    Files.writeString(
        process.resolve("stat"),
        "41 (java (25) x) S 1 41 41 0 -1 4194304 1 2 3 4 5 6 7 8 25 5 30 0 99 100 200\n");
    thread("41", "java");
    thread("43", "C1 CompilerThre");
  }

  @Test
  void onlyTheOptimisingCompilerIsSlowedDown() throws IOException {
    thread("42", "C2 CompilerThre");

    assertThat(CompilerPriority.command(process)).containsExactly("renice", "-n", "15", "-p", "42");
  }

  @Test
  void aProcessWithoutItRunsNothing() throws IOException {
    assertThat(CompilerPriority.command(process)).isEmpty();
  }

  private void thread(String id, String name) throws IOException {
    Path folder = Files.createDirectories(process.resolve("task").resolve(id));
    Files.writeString(folder.resolve("comm"), name + "\n");
  }
}
