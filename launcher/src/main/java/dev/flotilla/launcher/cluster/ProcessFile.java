package dev.flotilla.launcher.cluster;

import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.launcher.config.ClusterConfig;
import dev.flotilla.launcher.config.ProcessCredentials;
import dev.flotilla.launcher.config.SmallFile;
import dev.flotilla.tls.CertificateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * {@code cluster.json}: the processes and addresses of a running cluster. The file is written under
 * another name and renamed, so readers never see a partial file.
 *
 * @param launcherPid the process that supervises the cluster, or contains it
 * @param processes whether every node is a process of its own
 * @param startedMillis start time in epoch milliseconds
 * @param configuration path of the cluster file
 * @param groups names of the groups that the keys are spread over
 * @param nodeArguments arguments of each node besides the cluster file, as in {@code --set x=y}
 * @param certificates the certificate directory; null = no TLS
 */
public record ProcessFile(
    String cluster,
    String version,
    long launcherPid,
    boolean processes,
    long startedMillis,
    String configuration,
    List<String> groups,
    List<NodeEntry> nodes,
    BalancerEntry balancer,
    List<String> nodeArguments,
    @Nullable String certificates) {

  public ProcessFile {
    requireAll(cluster, version, configuration, groups, nodes, balancer, nodeArguments);
    requireAll(nodes.toArray());
  }

  public static final String NAME = "cluster.json";

  /** Name of the root token's file in the certificate directory. */
  public static final String ROOT_TOKEN = "root.token";

  /**
   * @param group names of the node's groups, comma-separated
   * @param pid 0 while the process is down
   * @param grpc host:port
   * @param http host:port
   */
  public record NodeEntry(
      int id, String name, String group, long pid, String grpc, String http, String directory) {
    public NodeEntry {
      requireAll(name, group, grpc, http, directory);
    }
  }

  /**
   * @param pid 0 while the process is down
   * @param http host:port
   * @param etcd host:port of the etcd API; null = none
   * @param etcdProblem why the etcd port could not be opened; null = no problem
   */
  public record BalancerEntry(
      long pid, String http, @Nullable String etcd, @Nullable String etcdProblem) {
    public BalancerEntry {
      requireAll(http);
    }
  }

  /** Rejects missing fields, as in a file from another program or version. */
  private static void requireAll(@Nullable Object... values) {
    if (Arrays.asList(values).contains(null)) {
      throw new IllegalArgumentException("a value is missing");
    }
  }

  private static final JsonMapper JSON =
      JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();

  /** The URL of one of the cluster's HTTP ports, given as host:port. */
  public String url(String address) {
    return (certificates == null ? "http://" : "https://") + address;
  }

  /** The admin client certificate; empty without TLS. */
  public Optional<CertificateFiles> adminFiles() {
    return Optional.ofNullable(certificates)
        .map(folder -> ClusterConfig.Tls.in(Path.of(folder)).files(ProcessCredentials.ADMIN));
  }

  /** The file with the token of the user {@code root}; empty if there is none. */
  public Optional<Path> rootToken() {
    return Optional.ofNullable(certificates)
        .map(folder -> Path.of(folder).resolve(ROOT_TOKEN))
        .filter(Files::exists);
  }

  public void write(Path dataDirectory) throws IOException {
    DataDirectory.replace(dataDirectory.resolve(NAME), JSON.writeValueAsString(this) + "\n");
  }

  /** Reads the file; empty when there is none. A killed cluster leaves its file behind. */
  public static Optional<ProcessFile> read(Path dataDirectory) {
    Path file = dataDirectory.resolve(NAME);
    try {
      ProcessFile found = JSON.readValue(SmallFile.read(file), ProcessFile.class);
      if (found == null) {
        throw new IOException("it contains only null");
      }
      return Optional.of(found);
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException | JacksonException e) {
      throw CommandFailure.failed(
          file + " cannot be read: " + e.getMessage(),
          "It describes a running cluster and is rewritten at each start; delete it if none"
              + " runs.",
          e);
    }
  }

  public static void delete(Path dataDirectory) throws IOException {
    Files.deleteIfExists(dataDirectory.resolve(NAME));
  }
}
