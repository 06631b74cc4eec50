package dev.flotilla.system.restore;

import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import dev.flotilla.server.node.NodeInstance;
import dev.flotilla.server.node.NodeResources;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three nodes in this JVM, whose addresses stay while their folders and groups are replaced. */
final class ReplaceableNodes implements AutoCloseable {
  final int port = FreePorts.base();

  private final Path directory;
  private final Map<Integer, NodeInstance> running = new TreeMap<>();
  private final NodeResources shared;
  private ClusterConfig config;
  private int lives;

  ReplaceableNodes(Path directory, int groups) throws IOException {
    this.directory = directory;
    config = writeFile(groups);
    shared = NodeResources.create(config, config.nodes());
    startAll();
  }

  ClusterConfig config() {
    return config;
  }

  String file() {
    return config.directory().resolve("cluster.yaml").toString();
  }

  private ClusterConfig writeFile(int groups) throws IOException {
    String text =
        "cluster: shop\ngroups:\n"
            + IntStream.rangeClosed(1, groups)
                .mapToObj("  - {name: g%d, nodes: [n1, n2, n3]}\n"::formatted)
                .collect(Collectors.joining())
            + "  - {name: etcd, id: 100, kind: mvcc, nodes: [n1, n2, n3]}\nnodes:\n"
            + IntStream.rangeClosed(1, 3)
                .mapToObj(id ->
                    "  - {name: n%d, grpc: \"127.0.0.1:%d\", http: \"127.0.0.1:%d\"}\n"
                        .formatted(id, port - 1_080 + id, port + id))
                .collect(Collectors.joining())
            + "balancer: {http: \"127.0.0.1:%d\", etcd: \"127.0.0.1:%d\"}\n"
                .formatted(port, port + 4);
    Path folder = Files.createDirectories(directory.resolve("life-" + ++lives));
    return ClusterYaml.read(
        Files.writeString(folder.resolve("cluster.yaml"), text), Overrides.none());
  }

  /** Stops all nodes, and starts them with empty folders and this many groups. */
  void replace(int groups) throws IOException {
    stopAll();
    config = writeFile(groups);
    startAll();
  }

  private void startAll() throws IOException {
    for (int id = 1; id <= 3; id++) {
      start(config, id);
    }
  }

  /** Starts a node with its folder in this file. */
  NodeInstance start(ClusterConfig file, int id) throws IOException {
    NodeInstance node =
        new NodeInstance(
            file,
            file.node(id),
            shared,
            false,
            (exitCode, reason, cause) -> {
              throw new AssertionError("fatal " + exitCode + ": " + reason, cause);
            });
    running.put(id, node);
    return node;
  }

  void stop(int id) throws IOException {
    Objects.requireNonNull(running.remove(id)).shutdown(0);
  }

  private void stopAll() throws IOException {
    for (int id : running.keySet().stream().toList()) {
      stop(id);
    }
  }

  @Override
  public void close() throws IOException {
    stopAll();
    shared.close();
  }
}
