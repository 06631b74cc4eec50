package dev.flotilla.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.net.ClusterSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SecretFileTest {
  @TempDir private Path temp;

  /** Returns the permissions of a secret that everybody could read, after a server has read it. */
  private String permissionsAfterUse(String name, String... settings) throws IOException {
    Path secret = Files.writeString(temp.resolve(name), "0123456789abcdef".repeat(4));
    Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-r--r--"));
    Path file =
        Files.writeString(
            temp.resolve("cluster.yaml"),
            """
            cluster: shop
            data-dir: .
            groups: [{name: g1, nodes: [n1]}]
            nodes: [{name: n1, grpc: "127.0.0.1:7001"}]
            """);
    ClusterConfig config = ClusterYaml.read(file, Overrides.of(List.of(settings), Map.of()));
    assertThat(ProcessCredentials.secret(config)).extracting(ClusterSecret::current).isNotNull();
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(secret));
  }

  @Test
  void aCopyInTheDataDirectoryIsClosedToOtherUsers() throws IOException {
    assertThat(permissionsAfterUse(ClusterSecret.FILE_NAME)).isEqualTo("rw-r-----");
  }

  @Test
  void aFileThatTheOperatorNamesKeepsItsPermissions() throws IOException {
    assertThat(permissionsAfterUse("mounted", "secret-file=" + temp.resolve("mounted")))
        .isEqualTo("rw-r--r--");
  }
}
