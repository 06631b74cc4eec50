package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PrivateDirectoryTest {
  @TempDir private Path temp;

  /** Creates files, and their directories, as Kubernetes' fsGroup leaves them. */
  private void create(String... files) throws IOException {
    for (String name : files) {
      Path file = temp.resolve(name);
      Files.createDirectories(file.getParent());
      Files.setAttribute(Files.createFile(file), "unix:mode", 0664);
      for (Path parent = file.getParent(); !parent.equals(temp); parent = parent.getParent()) {
        Files.setAttribute(parent, "unix:mode", 02775);
      }
    }
  }

  private void assertMode(String mode, String... files) throws IOException {
    for (String file : files) {
      int bits = (int) Files.getAttribute(temp.resolve(file), "unix:mode") & 07777;
      assertThat(Integer.toOctalString(bits)).as(file).isEqualTo(mode);
    }
  }

  @Test
  void aNodeTightensItsOwnFilesAndNoOthers() throws IOException {
    String[] own = {"n1/LAYOUT", "n1/groups/g1/state/db-1/7.sst", "n1/kept/g1/COPY", "fast/1.wal"};
    String[] foreign = {"n1/notes.txt", "n1/mine/file", "fast/lost+found/file", "elsewhere/file"};
    create(own);
    create(foreign);
    Files.createSymbolicLink(temp.resolve("n1/wal"), temp.resolve("fast"));
    Files.createSymbolicLink(temp.resolve("n1/groups/link"), temp.resolve("elsewhere"));

    PrivateDirectory.tightenNodeFiles(temp.resolve("n1"));

    assertMode("600", own);
    assertMode("2700", "n1/groups", "n1/groups/g1/state");
    assertMode("664", foreign);
    assertMode("2775", "n1", "n1/mine", "fast", "elsewhere");
  }

  @Test
  void onlyTheLogsOfTheNamedProcessesAreTightened() throws IOException {
    String[] own = {"logs/n1.log", "logs/n1.2.log", "logs/n1.1.audit.jsonl", "logs/b.1.out"};
    String[] foreign = {"logs/nginx.log", "logs/n1.conf", "logs/bx1.log"};
    create(own);
    create(foreign);

    PrivateDirectory.tightenLogs(temp.resolve("logs"), List.of("n1", "b.1"));

    assertMode("600", own);
    assertMode("664", foreign);
    assertMode("2775", "logs");
  }
}
