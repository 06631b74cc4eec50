package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.InJvmCluster;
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

/** Earlier programs refuse data of this version and change nothing in it, or are told to update. */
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
  @ValueSource(
      strings = {
        "format-1-killed",
        "format-2-killed",
        "format-3-killed",
        "format-4-killed",
        "format-5-killed",
        "format-6-killed",
        "format-7-killed"
      })
  void upMigratesAndFinalizesADirectoryByItself(String name) throws Exception {
    assertRefusedAfterUp(RecordedData.unpack(name, temp));
  }

  @Test
  void upAlsoFinalizesADirectoryWhoseFirstStartWasKilled() throws Exception {
    Path data = RecordedData.unpack("format-4-killed", temp);
    Files.writeString(
        data.resolve("flotilla.yaml"), "bootstrap: true\n", StandardOpenOption.APPEND);
    startAndStop(up(data));
    assertThat(data.resolve("n1/IDENTITY")).content().startsWith("flotilla-node 8 ");
  }

  @Test
  void aProgramOfRelease01ThatStartsAfterAMoveIsToldToUpdateItsJar() throws Exception {
    Release old = Release.ofFormat2();
    ClusterBuilder builder =
        ClusterBuilder.in(temp).nodes(1).group("g1", "n1").keyspace("etcd", 2, "n1");
    try (InJvmCluster cluster = builder.inThisJvm().awaitReady()) {
      CommandRun add = new CommandRun();
      assertThat(add.run("groups", "add", "g2", "--nodes", "n1", "-c", builder.file().toString()))
          .as(add::err)
          .isZero();
      String node = cluster.config().node(1).grpcAddress();
      try (ClientApplication program =
          new ClientApplication(old, temp.resolve("program.out"), "SingleCalls.java", node)) {
        for (String call : List.of("get", "put", "list", "watch", "etcd")) {
          assertThat(program.ask(call)).as(call).contains("Exception", "update the jar");
        }
      }
    }
  }

  private String[] up(Path data) {
    return new String[] {
      "up", "--groups", "2", "--nodes", "3", "--base-port", "" + base, "--data-dir", data.toString()
    };
  }

  private void assertRefusedAfterUp(Path data) throws Exception {
    String[] up = up(data);
    startAndStop(up);
    assertThat(data.resolve("n1/IDENTITY")).content().startsWith("flotilla-node 8 ");

    var before = RecordedData.checksums(data);
    for (Release earlier : Release.allEarlier()) {
      assertThat(earlier.run(up).exitCode()).isEqualTo(78);
      Release.Ran node = earlier.run("node", "--name", "n1", "--config", fileFor(data));
      assertThat(node.exitCode()).as(node.output()).isEqualTo(70);
      assertThat(node.output()).contains("keep this folder");
      assertThat(RecordedData.checksums(data)).isEqualTo(before);
    }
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

  /** An operator's own file, which every release can read. */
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
