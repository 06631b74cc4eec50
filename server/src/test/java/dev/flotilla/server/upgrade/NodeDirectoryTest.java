package dev.flotilla.server.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.flotilla.raft.env.DiskFiles;
import dev.flotilla.raft.env.NioDisk;
import dev.flotilla.raft.env.NodeIdentityException;
import dev.flotilla.raft.env.NodeIdentityFile;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every node may print the same advice, so following it everywhere must lose no data. */
final class NodeDirectoryTest {
  @TempDir private Path folder;

  private void open(String cluster) throws IOException {
    var _ =
        NodeIdentityFile.openOrCreate(
            new NioDisk(folder), cluster, 1, new SplittableRandom(1), List.of("wal"));
  }

  private String advice() {
    ClusterConfig.Node self = new LocalLayout(8080, 1, 1).config("c1", folder).node(1);
    return NodeDirectory.startupFailure(
            self, catchThrowableOfType(NodeIdentityException.class, () -> open("c1")))
        .advice();
  }

  @Test
  void aFolderOfAnotherVersionIsKept() throws IOException {
    String text = "flotilla-node 99\ncluster c1\nnode 1\nincarnation 5\nstate ready\n";
    Files.writeString(
        folder.resolve("IDENTITY"),
        text + "crc32c %08x\n".formatted(DiskFiles.crc32c(UTF_8.encode(text))));

    assertThat(advice()).startsWith("Keep ").contains("version").doesNotContain("away");
  }

  @Test
  void aFolderOfAnotherClusterIsKept() throws IOException {
    open("c2");

    assertThat(advice()).startsWith("Keep ").contains("cluster file").doesNotContain("away");
  }

  @Test
  void aDamagedFolderGoesOnlyIfOtherNodesLeadItsGroups() throws IOException {
    Files.writeString(folder.resolve("IDENTITY"), "damaged");

    assertThat(advice()).containsSubsequence("Only if", "leader on another node", "away", "keep");
  }
}
