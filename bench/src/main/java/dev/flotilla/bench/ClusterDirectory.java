package dev.flotilla.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The {@code cluster.json} that a running cluster keeps in its data directory.
 *
 * @param cluster the cluster id; clients check it, so that they do not use another cluster's node
 */
public record ClusterDirectory(String cluster, List<Node> nodes, Balancer balancer) {

  private static final JsonMapper JSON =
      JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES).build();

  /**
   * A balancer process.
   *
   * @param pid the process id, or 0 while the process is down
   * @param http the HTTP address as host:port
   */
  public record Balancer(long pid, String http) {}

  /**
   * A node process.
   *
   * @param pid the process id, or 0 while the process is down
   * @param grpc the gRPC address as host:port
   */
  public record Node(long pid, String grpc) {}

  /**
   * Reads the file from a data directory.
   *
   * @throws IOException if the file cannot be read, is not valid JSON, or has no cluster id or no
   *     nodes
   */
  public static ClusterDirectory read(Path dataDirectory) throws IOException {
    Path path = dataDirectory.resolve("cluster.json");
    try {
      ClusterDirectory file = JSON.readValue(Files.readString(path), ClusterDirectory.class);
      if (file.nodes == null || file.nodes.isEmpty() || file.cluster == null) {
        throw new IOException(path + " has no cluster id or no nodes");
      }
      return file;
    } catch (JacksonException e) {
      throw new IOException(path + " describes no cluster: " + e.getOriginalMessage(), e);
    }
  }
}
