package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.launcher.cluster.DataDirectory;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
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

/** The previous release and this one each refuse what they must not touch. */
final class PreviousReleaseIT {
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

  /** The previous release serves old data at its old level, until its upgrade is finalized. */
  @ParameterizedTest
  @ValueSource(strings = {"format-2-stopped", "format-7-stopped"})
  void aNodeDoesNotStartBesideAPeerBelowTheMinimumLevel(String name) throws Exception {
    Path data = RecordedData.unpack(name, temp);
    ClusterConfig config =
        new DataDirectory(data).prepare(new LocalLayout(base, 2, 3, 3), Overrides.none());
    Path empty = config.node(3).directory();
    Files.move(empty, temp.resolve("lost"));
    ServerProcess peer = node(Release.previous(), "n2", data);
    ServerProcess node = node(Release.THIS, "n1", data);
    try {
      peer.start();
      peer.awaitPrinted("serves");
      var before = RecordedData.checksums(data.resolve("n1"));
      for (String refused : List.of("n1", "n3")) {
        Release.Ran ran = Release.THIS.run("node", refused, "-c", data.toString());
        assertThat(ran.exitCode()).as(ran.output()).isEqualTo(78);
        assertThat(ran.output())
            .contains("n2 serves at level", "upgrade finalize", "stop all nodes");
      }
      assertThat(RecordedData.checksums(data.resolve("n1"))).containsAllEntriesOf(before);
      assertThat(empty.resolve("IDENTITY")).doesNotExist();

      peer.stop();
      node.start();
      node.awaitPrinted("serves");
      assertThat(data.resolve("n1/IDENTITY")).content().contains("level " + Levels.MINIMUM);
    } finally {
      peer.kill();
      node.kill();
    }
  }

  private ServerProcess node(Release release, String name, Path data) {
    List<String> command = List.of("node", name, "-c", data.toString());
    return new ServerProcess(
        name, release, List.of(), command, Map.of(), temp.resolve(name + ".out"));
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
