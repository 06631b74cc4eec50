package dev.flotilla.bench;

import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.protocol.EtcdClient;
import dev.flotilla.bench.protocol.EtcdJsonProtocol;
import dev.flotilla.bench.protocol.FormProtocol;
import dev.flotilla.bench.protocol.NativeDrivers;
import dev.flotilla.bench.protocol.RestProtocol;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The command-line options that select a benchmark's protocol and server address, and thereby its
 * {@link Driver} (client implementation).
 */
final class DriverOptions {
  enum ProtocolName {
    FORM,
    REST,
    STREAM,
    ETCD,
    ETCD_JSON
  }

  @Option(
      names = "--protocol",
      description = {
        "form: POST /request on the balancer.",
        "rest: /v1/kv on the balancer.",
        "stream: the native gRPC stream to the groups' leaders.",
        "etcd, etcd_json: etcd's API over gRPC or JSON, on Flotilla or etcd."
      })
  ProtocolName protocol = ProtocolName.FORM;

  @Option(names = "--url", description = "URL of the balancer or the etcd endpoint.")
  private BalancerAddress balancer = BalancerAddress.DEFAULT;

  @Option(names = "--data-dir", description = "stream: the cluster's data directory.")
  private Path dataDirectory = Path.of("./flotilla-data");

  @Option(
      names = "--nodes",
      showDefaultValue = Visibility.NEVER,
      split = ",",
      description = "stream: host:port of some nodes' gRPC servers, instead of --data-dir.")
  private List<String> nodes = List.of();

  @Option(names = "--cluster", description = "stream: refuse any other cluster.")
  private @Nullable String cluster;

  @Option(
      names = "--separate-connections",
      description =
          "stream, etcd: a connection for every client. By default the clients of a thread share"
              + " one.")
  boolean separate;

  @Option(names = "--timeout", description = "Response timeout in seconds.")
  private double timeout = 10;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec = CommandSpec.create();

  /**
   * A driver factory for one database, with the network resources to close afterwards.
   *
   * @param target the balancer's host:port, or the cluster's id
   */
  record OpenDrivers(Driver.Factory drivers, String target, AutoCloseable network) {}

  /** Rejects a workload whose operations the protocol does not support. */
  void check(Mix mix) {
    if (mix.hasScans() && protocol != ProtocolName.REST && protocol != ProtocolName.ETCD) {
      throw usageError("workload " + mix.label() + " scans: use --protocol rest or etcd");
    }
    if (mix.hasReadModifyWrites()
        && (protocol == ProtocolName.FORM || protocol == ProtocolName.ETCD_JSON)) {
      throw usageError(
          "workload " + mix.label() + " writes conditionally: use --protocol rest, stream or etcd");
    }
  }

  /**
   * Creates the driver factory for the chosen protocol.
   *
   * @param threads the number of event loops of the native client
   */
  OpenDrivers open(int threads) throws IOException {
    if (!(timeout > 0 && timeout <= 3_600)) {
      throw usageError("--timeout: more than 0 and at most 3600");
    }
    if (separate && protocol != ProtocolName.STREAM && protocol != ProtocolName.ETCD) {
      throw usageError(
          "--separate-connections is for --protocol stream and etcd; the others always have them");
    }
    Duration requestTimeout = Duration.ofNanos((long) (timeout * 1e9));
    String authority = balancer.authority();
    return switch (protocol) {
      case FORM -> atUrl(new FormProtocol(authority).drivers(server(), requestTimeout));
      case REST -> atUrl(new RestProtocol(authority).drivers(server(), requestTimeout));
      case ETCD_JSON -> atUrl(new EtcdJsonProtocol(authority).drivers(server(), requestTimeout));
      case ETCD -> atUrl(EtcdClient.drivers(server(), separate, requestTimeout));
      case STREAM -> openNative(threads, requestTimeout);
    };
  }

  private InetSocketAddress server() {
    InetSocketAddress server = new InetSocketAddress(balancer.host(), balancer.port());
    if (server.isUnresolved()) {
      throw usageError("--url: no address is known for " + balancer.host());
    }
    return server;
  }

  private OpenDrivers atUrl(Driver.Factory drivers) {
    return new OpenDrivers(drivers, balancer.authority(), () -> {});
  }

  private OpenDrivers openNative(int threads, Duration requestTimeout) throws IOException {
    String id = cluster;
    List<String> addresses = nodes;
    if (nodes.isEmpty()) {
      ClusterDirectory file = ClusterDirectory.read(dataDirectory);
      id = file.cluster();
      addresses = file.nodes().stream().map(ClusterDirectory.Node::grpc).toList();
    }
    NativeDrivers drivers = new NativeDrivers(id, addresses, threads, separate, requestTimeout);
    return new OpenDrivers(drivers, drivers.cluster(), drivers);
  }

  private ParameterException usageError(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
