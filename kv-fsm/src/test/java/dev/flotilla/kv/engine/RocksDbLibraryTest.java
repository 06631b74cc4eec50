package dev.flotilla.kv.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class RocksDbLibraryTest {
  @TempDir private Path root;

  @Test
  void everyStartUsesTheSameFile() throws IOException {
    Path library = RocksDbLibrary.ensureExtracted(root.resolve("native"));
    Object file = Files.getAttribute(library, "unix:ino");
    assertThat(RocksDbLibrary.ensureExtracted(root.resolve("native"))).isEqualTo(library);
    assertThat(Files.getAttribute(library, "unix:ino")).isEqualTo(file);
    assertThat(EngineDirectory.list(root.resolve("native")))
        .containsExactly(root.resolve("native/LOCK"), library);
  }

  @Test
  void aDamagedCopyIsReplaced() throws IOException {
    Path library = RocksDbLibrary.ensureExtracted(root);
    byte[] whole = Files.readAllBytes(library);
    byte[] damaged = whole.clone();
    damaged[damaged.length / 2] ^= 1;
    for (byte[] content : List.of(damaged, new byte[0])) {
      Files.write(library, content);
      RocksDbLibrary.ensureExtracted(root);
      assertThat(library).hasBinaryContent(whole);
    }
  }

  @Test
  void aCopyCutOffIsWrittenAgain() throws IOException {
    Files.writeString(root.resolve("next"), "half");
    Path library = RocksDbLibrary.ensureExtracted(root);
    assertThat(EngineDirectory.list(root)).containsExactly(root.resolve("LOCK"), library);
  }

  @Test
  void processesThatStartAtOnceGetOneWholeFile() throws Exception {
    List<Process> processes = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      processes.add(
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx64m",
                  "--enable-native-access=ALL-UNNAMED",
                  "-Djava.io.tmpdir=" + root.resolve("not-there"),
                  "-cp",
                  System.getProperty("java.class.path"),
                  LoadingProcess.class.getName(),
                  root.resolve("native").toString())
              .redirectErrorStream(true)
              .start());
    }
    for (Process process : processes) {
      String output = process.inputReader().readAllAsString();
      assertThat(process.waitFor()).as(output).isZero();
    }
    assertThat(EngineDirectory.list(root.resolve("native"))).hasSize(2);
  }

  /** A child process that loads the library without a usable temporary directory. */
  static final class LoadingProcess {
    public static void main(String[] arguments) throws IOException {
      RocksDbLibrary.load(List.of(Path.of("/proc/nowhere"), Path.of(arguments[0])));
      new RocksDbResources().close();
    }
  }

  @Test
  void theProblemOfEachFolderIsNamed() throws IOException {
    Path file = Files.createFile(root.resolve("file"));
    assertThatThrownBy(() -> RocksDbLibrary.ensureExtracted(file.resolve("native")))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(file.toString());
  }
}
