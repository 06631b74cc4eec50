package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.proto.level.Levels;
import dev.flotilla.system.cluster.Release;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code flotilla up} upgrades old data, which the previous release then refuses to touch. */
final class EarlierProgramsIT {
  @TempDir Path temp;
  private final int base = FreePorts.base();

  @Test
  void aNewDirectoryIsRefused() throws Exception {
    Path data = temp.resolve("data");
    assertRefusedAfterUp(data);
    startAndStop(up(data));
  }

  @ParameterizedTest
  @ValueSource(strings = {"format-1-killed", "format-2-killed", "format-8-killed"})
  void upMigratesAndFinalizesADirectoryByItself(String name) throws Exception {
    assertRefusedAfterUp(RecordedData.unpack(name, temp));
  }

  @Test
  void upAlsoFinalizesADirectoryWhoseFirstStartWasKilled() throws Exception {
    Path data = RecordedData.unpack("format-4-killed", temp);
    Files.writeString(
        data.resolve("flotilla.yaml"), "bootstrap: true\n", StandardOpenOption.APPEND);
    startAndStop(up(data));
    assertThat(data.resolve("n1/IDENTITY"))
        .content()
        .startsWith("flotilla-node " + Levels.NEWEST + " ");
  }

  private String[] up(Path data) {
    return new String[] {
      "up", "--groups", "2", "--nodes", "3", "--base-port", "" + base, "--data-dir", data.toString()
    };
  }

  private void assertRefusedAfterUp(Path data) throws Exception {
    String[] up = up(data);
    startAndStop(up);
    assertThat(data.resolve("n1/IDENTITY"))
        .content()
        .startsWith("flotilla-node " + Levels.NEWEST + " ");

    var before = RecordedData.checksums(data);
    Release earlier = Release.previous();
    assertThat(earlier.run(up).exitCode()).isEqualTo(78);
    Release.Ran node = earlier.run("node", "--name", "n1", "--config", fileFor(data));
    assertThat(node.exitCode()).as(node.output()).isEqualTo(70);
    assertThat(node.output()).contains("keep this folder");
    assertThat(RecordedData.checksums(data)).isEqualTo(before);
  }

  private void startAndStop(String[] up) throws Exception {
    Path output = Files.createTempFile(temp, "up", ".out");
    ServerProcess launcher =
        new ServerProcess("up", Release.THIS, List.of(), List.of(up), Map.of(), output);
    try {
      launcher.start();
      launcher.awaitPrinted("Ready in");
      launcher.stop();
    } finally {
      launcher.kill();
    }
    assertThat(launcher.printed()).doesNotContain("warning");
  }

  /** An operator's own file, which both releases can read. */
  private String fileFor(Path data) throws IOException {
    String cluster = Files.readAllLines(data.resolve("n1/IDENTITY")).get(1).replace("cluster ", "");
    String text =
        """
        cluster: %s
        groups: [{name: g1, nodes: [n1]}]
        nodes: [{name: n1, grpc: "127.0.0.1:%d", directory: "%s"}]
        """
            .formatted(cluster, base - 1_079, data.resolve("n1"));
    return Files.writeString(temp.resolve("own.yaml"), text).toString();
  }
}
