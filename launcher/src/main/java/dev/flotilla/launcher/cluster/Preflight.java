package dev.flotilla.launcher.cluster;

import dev.flotilla.common.text.Failures;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ClusterConfig.Node;
import dev.flotilla.server.config.HostPort;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.config.Overrides;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Checks addresses, ports and disk space first, so that startup does not fail halfway. */
public final class Preflight {
  /** With less free space, the logs and RocksDB would soon fill the disk. */
  static final long MIN_FREE_BYTES = 256L << 20;

  private static final Duration ADDRESS_TIMEOUT = Duration.ofSeconds(30);
  private static final long ADDRESS_POLL_MILLIS = 250;

  private Preflight() {}

  /** Returns all listen addresses except those of the etcd and Redis APIs, keyed by purpose. */
  static Map<String, HostPort> addresses(ClusterConfig config) {
    Map<String, HostPort> all = new LinkedHashMap<>();
    all.put("balancer http", config.balancer().listen());
    for (Node node : config.nodes()) {
      all.put(node.name() + " grpc", node.grpc().listen());
      all.put(node.name() + " http", node.http().listen());
    }
    return all;
  }

  /** Returns all listen addresses, keyed by purpose. */
  public static Map<String, HostPort> allAddresses(ClusterConfig config) {
    Map<String, HostPort> all = addresses(config);
    config.etcdPorts().forEach((key, port) -> all.put(key, port.etcd().listen()));
    config.redisPorts().forEach((key, port) -> all.put(key, port.listen()));
    return all;
  }

  /** Requires TLS or {@code --insecure} if any process listens on a non-loopback address. */
  public static void requireTlsIfExposed(ClusterConfig config) {
    requireTlsIfExposed(config, allAddresses(config));
  }

  /** Requires TLS or {@code --insecure} for every non-loopback address, keyed by purpose. */
  public static void requireTlsIfExposed(
      ClusterConfig config, Map<String, HostPort> listenAddresses) {
    if (config.security().tls() != null || config.security().insecure()) {
      return;
    }
    listenAddresses.forEach((purpose, address) -> {
      if (!address.isLoopback()) {
        throw CommandFailure.badConfiguration(
            "%s (%s) would serve everybody who reaches it, in plain text."
                .formatted(address, purpose),
            "Make certificates with flotilla cert create --cluster FILE, which says how to use them."
                + " In a network of trusted machines only: --insecure");
      }
    });
  }

  /**
   * Checks that the ports derived from a local cluster's base port are free, skipping addresses
   * that {@code --set} or an environment variable overrides.
   *
   * @throws CommandFailure if ports are in use; the message names each port and its process
   */
  public static void requireFreePorts(LocalLayout layout, Overrides overrides) {
    Map<String, HostPort> listenAddresses = addresses(layout.config("preflight", Path.of("/")));
    listenAddresses
        .keySet()
        .removeIf(purpose -> {
          String key =
              (purpose.startsWith("balancer ") ? "" : "nodes.") + purpose.replace(' ', '.');
          return overrides.contains(key) || overrides.contains(key + ".listen");
        });
    requireFreePorts(
        listenAddresses,
        "Stop that program, or choose other ports with --base-port (now "
            + layout.basePort()
            + ").");
  }

  /** Checks that the ports of all nodes and the balancer's HTTP port are free. */
  public static void requireFreePorts(ClusterConfig config, String advice) {
    requireFreePorts(addresses(config), advice);
  }

  /** Checks that the given addresses, keyed by purpose, are local and that their ports are free. */
  public static void requireFreePorts(Map<String, HostPort> listenAddresses, String advice) {
    List<String> conflicts = new ArrayList<>();
    listenAddresses.forEach((purpose, address) -> {
      checkLocal(purpose, address)
          .ifPresent(failure -> {
            throw failure;
          });
      describePortOwner(address)
          .ifPresent(owner ->
              conflicts.add(
                  "  port %d (%s, %s) is %s".formatted(address.port(), purpose, address, owner)));
    });
    if (!conflicts.isEmpty()) {
      throw CommandFailure.failed(
          (conflicts.size() == 1 ? "A port is taken:\n" : conflicts.size() + " ports are taken:\n")
              + String.join("\n", conflicts),
          advice);
    }
  }

  /**
   * Waits until the addresses belong to this machine. At boot, a service may start before the
   * network interface is up or the host name resolves.
   *
   * @param warn receives the reason before the wait starts, in case an address is mistyped
   * @throws CommandFailure on timeout, with exit code 1 so that a service manager restarts it
   */
  public static void awaitAddresses(
      Map<String, HostPort> listenAddresses, Poller poller, Consumer<String> warn)
      throws InterruptedException {
    Supplier<Optional<CommandFailure>> missing =
        () ->
            listenAddresses.entrySet().stream()
                .flatMap(each -> checkLocal(each.getKey(), each.getValue()).stream())
                .findFirst();
    Optional<CommandFailure> first = missing.get();
    if (first.isEmpty()) {
      return;
    }
    warn.accept(
        "warning: %s Waiting up to %d s for it."
            .formatted(first.get().text(), ADDRESS_TIMEOUT.toSeconds()));
    Optional<CommandFailure> last =
        poller.poll(missing, Optional::isEmpty, ADDRESS_TIMEOUT, ADDRESS_POLL_MILLIS);
    if (last.isPresent()) {
      throw CommandFailure.failed(last.get().text(), last.get().advice());
    }
  }

  private static Optional<CommandFailure> checkLocal(String purpose, HostPort address) {
    if (new InetSocketAddress(address.host(), 0).isUnresolved()) {
      return Optional.of(
          CommandFailure.badConfiguration(
              "%s: unknown host %s (%s).".formatted(address, address.host(), purpose),
              "Look for a typing error, and for the name in /etc/hosts or DNS."));
    }
    return canBind(address.host(), 0)
        ? Optional.empty()
        : Optional.of(
            CommandFailure.badConfiguration(
                "%s is not an address of this machine (%s).".formatted(address, purpose),
                "Use a local address, or set listen to 0.0.0.0 and advertise to this address."));
  }

  /** Describes the port's owner, as in {@code held by pid 7 (java)}, unless the port is free. */
  public static Optional<String> describePortOwner(HostPort address) {
    return canBind(address)
        ? Optional.empty()
        : Optional.of(
            PortOwner.of(address.port()).map(found -> "held by " + found).orElse("already in use"));
  }

  static boolean canBind(HostPort address) {
    return canBind(address.host(), address.port());
  }

  public static boolean canBind(String host, int port) {
    try (ServerSocket socket = new ServerSocket()) {
      // The servers set this option too, so a port with connections in TIME_WAIT counts as free.
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Throws {@link CommandFailure} if the directory is not writable or the disk nearly full. */
  public static void requireDiskSpace(Path directory) throws IOException {
    if (!Files.isWritable(directory)) {
      throw CommandFailure.failed(
          "The data directory "
              + directory
              + " cannot be written"
              + Failures.describeOwner(directory).map(owner -> ": " + owner).orElse("")
              + ".",
          "Check its owner and permissions, or choose another --data-dir.");
    }
    long free = Files.getFileStore(directory).getUsableSpace();
    if (free < MIN_FREE_BYTES) {
      throw CommandFailure.failed(
          "The disk of %s has only %d MiB left; a cluster needs at least %d MiB."
              .formatted(directory, free >> 20, MIN_FREE_BYTES >> 20),
          "Free some space, or choose a --data-dir on another disk.");
    }
  }
}
