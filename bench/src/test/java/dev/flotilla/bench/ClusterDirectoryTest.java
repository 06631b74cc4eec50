package dev.flotilla.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterDirectoryTest {

  @TempDir Path directory;

  @Test
  void readsWhatTheLauncherWrites() throws Exception {
    write(
        """
        {"cluster":"c1","version":"1","launcherPid":5,"processes":true,"startedMillis":1,
         "configuration":"/data/cluster.yaml","groups":["g1","g2","g3"],
         "nodes":[{"id":2,"name":"n2","group":"g2,g3","pid":77,"grpc":"h:1","http":"h:2",
                   "directory":"/data/n2"},
                  {"id":1,"name":"n1","group":"g1,etcd","pid":0,"grpc":"h:3","http":"h:4",
                   "directory":"/data/n1"}],
         "balancer":{"pid":9,"http":"127.0.0.1:8080"},"later":{}}
        """);
    ClusterDirectory cluster = ClusterDirectory.read(directory);
    assertThat(cluster.cluster()).isEqualTo("c1");
    assertThat(cluster.balancer().http()).isEqualTo("127.0.0.1:8080");
    assertThat(cluster.nodes()).extracting(ClusterDirectory.Node::pid).containsExactly(77L, 0L);
    assertThat(cluster.nodes().getLast().grpc()).isEqualTo("h:3");
  }

  @Test
  void aMissingOrMalformedClusterFileIsRefused() throws Exception {
    assertThatThrownBy(() -> ClusterDirectory.read(directory)).isInstanceOf(IOException.class);
    write("{\"nodes\":");
    assertThatThrownBy(() -> ClusterDirectory.read(directory))
        .hasMessageContaining("describes no cluster");
    write("{}");
    assertThatThrownBy(() -> ClusterDirectory.read(directory))
        .hasMessageContaining("no cluster id or no nodes");
  }

  private void write(String text) throws IOException {
    Files.writeString(directory.resolve("cluster.json"), text);
  }
}
