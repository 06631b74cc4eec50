package dev.flotilla.launcher.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.flotilla.launcher.cluster.ProcessFile.BalancerEntry;
import dev.flotilla.launcher.cluster.ProcessFile.NodeEntry;
import dev.flotilla.launcher.exit.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProcessFileTest {
  @TempDir Path directory;

  private static ProcessFile file(long pid) {
    return new ProcessFile(
        "c",
        "1",
        42,
        true,
        1_000,
        "/d/flotilla.yaml",
        List.of("g1"),
        List.of(new NodeEntry(1, "n1", "g1", pid, "127.0.0.1:7001", "127.0.0.1:8081", "/d/n1")),
        new BalancerEntry(
            99, "127.0.0.1:8080", "127.0.0.1:2379", null, "127.0.0.1:6379", null, null),
        List.of("--set", "a=b"),
        null,
        Map.of("nodes.n1.grpc", "127.0.0.1:7001"),
        false);
  }

  @Test
  void whatIsWrittenIsRead() throws IOException {
    file(7).write(directory);
    assertThat(ProcessFile.read(directory)).contains(file(7));
  }

  @Test
  void aLaterWriteReplacesTheFileWhole() throws IOException {
    file(7).write(directory);
    file(8).write(directory);
    assertThat(ProcessFile.read(directory).orElseThrow().nodes().getFirst().pid()).isEqualTo(8);
    try (var entries = Files.list(directory)) {
      assertThat(entries)
          .extracting(path -> path.getFileName().toString())
          .containsExactly("cluster.json");
    }
  }

  @Test
  void noFileMeansNoCluster() throws IOException {
    assertThat(ProcessFile.read(directory)).isEmpty();
    file(7).write(directory);
    ProcessFile.delete(directory);
    assertThat(ProcessFile.read(directory)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "{", "null", "[]", "7", "{}", "{\"nodes\":[null]}", "{\"cluster\":{\"a\":1}}"})
  void aFileWithOtherContentIsReportedAsUnreadable(String text) throws IOException {
    assertUnreadable(text);
  }

  @Test
  void aFileThatLacksAValueIsNamed() throws IOException {
    file(7).write(directory);
    String whole = Files.readString(directory.resolve(ProcessFile.NAME));
    for (String value : List.of("\"n1\"", "\"127.0.0.1:8080\"", "[ \"g1\" ]")) {
      assertThat(whole).contains(value);
      assertUnreadable(whole.replace(value, "null"));
    }
  }

  @Test
  void anOversizedOrDeeplyNestedFileIsReportedAsUnreadable() throws IOException {
    assertUnreadable("[".repeat(100_000));
    assertUnreadable(" ".repeat((4 << 20) + 1));
  }

  private void assertUnreadable(String text) throws IOException {
    Files.writeString(directory.resolve(ProcessFile.NAME), text);
    assertThatExceptionOfType(CommandFailure.class)
        .isThrownBy(() -> ProcessFile.read(directory))
        .withMessageContaining("cluster.json cannot be read");
  }
}
