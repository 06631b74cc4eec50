package dev.flotilla.server.config;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cluster files with tabs, byte order marks, UTF-16 and other line endings that editors produce.
 */
class SavedFilesTest {
  private static final String YAML =
      """
      cluster: saved
      groups:
        - name: g1
          kind: kv
          nodes: [n1]

      nodes:
        - {name: n1, grpc: "127.0.0.1:7001", http: "127.0.0.1:8081"}
      """;
  private static final String JSON =
      """
      {
        "cluster": "saved",
        "groups": [{"name": "g1", "nodes": ["n1"]}],
        "nodes": [
          {"name": "n1", "grpc": "127.0.0.1:7001", "http": "127.0.0.1:8081"}
        ]
      }
      """;

  @TempDir private Path temp;

  private ClusterConfig read(String text, Charset charset) throws IOException {
    return ClusterYaml.read(
        Files.writeString(temp.resolve("flotilla.yaml"), text, charset), Overrides.none());
  }

  @Test
  void everyFormGivesTheSameCluster() throws IOException {
    ClusterConfig clean = read(YAML, UTF_8);
    for (String text :
        List.of(
            JSON.replace("  ", "\t").replace(": ", ":\t"),
            YAML.replace(": ", ":\t"),
            YAML.replace("\n", "\t\n"),
            YAML.replace("groups", "\t# a comment\nGroups").replace("kv", "KV"),
            YAML.replace("\n", "\r"),
            YAML.replace("\n", "\r\n\r\n"))) {
      assertThat(read(text, UTF_8)).as(text).isEqualTo(clean);
      assertThat(read("\ufeff" + text, UTF_8)).as(text).isEqualTo(clean);
      assertThat(read("\ufeff" + text, UTF_16LE)).as(text).isEqualTo(clean);
    }
  }

  @Test
  void yamlThatIsIndentedWithTabsIsRefusedForThatReason() {
    assertThatThrownBy(() -> read(YAML.replace("  ", "\t"), UTF_8))
        .hasMessageContainingAll("flotilla.yaml:3", "indented with a tab");
  }

  @Test
  void aStrayCharacterIsNotBlamedOnIndentation() {
    assertThatThrownBy(() -> read("```yaml\n" + YAML, UTF_8))
        .hasMessageContainingAll("flotilla.yaml:1", "'`'")
        .hasMessageNotContaining("indent");
  }

  @Test
  void mistakesThatAreHardToSeeAreNamed() {
    assertThatThrownBy(() -> read("// saved\n" + JSON, UTF_8))
        .hasMessageContainingAll("flotilla.yaml:1", "must begin with #");
    assertThatThrownBy(() -> read(YAML.replace(": saved", ":\u00a0saved"), UTF_8))
        .hasMessageContainingAll("flotilla.yaml:1", "no-break space");
  }
}
