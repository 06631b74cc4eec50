package dev.flotilla.bench.protocol;

import dev.flotilla.bench.driver.CallbackDriver;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.client.connection.GrpcConnections;
import dev.flotilla.client.connection.NodeClient;
import dev.flotilla.client.connection.ThreadTimer;
import dev.flotilla.client.discovery.Discovery;
import dev.flotilla.client.discovery.LayoutSources;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.call.RouterEvents;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.slot.Slots;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Opens drivers (the load generator's database clients) that bypass the balancer and send requests
 * directly to the group leaders, over the Java client's native gRPC stream.
 */
public final class NativeDrivers implements Driver.Factory, AutoCloseable {

  private static final int MAX_IN_FLIGHT = 16_384;
  private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(5);

  private final Network network;
  private final ThreadTimer timer = new ThreadTimer("bench-timer");
  private final RouterEnvironment environment =
      new RouterEnvironment(System::nanoTime, timer, new SecureRandom());
  private final boolean separate;
  private final RouterOptions options;
  private final Layout layout;

  /**
   * Discovers the cluster's layout (its groups, members and slots).
   *
   * @param cluster the expected cluster id, or null to accept any
   * @param nodes the gRPC host:port of one or more nodes
   * @param threads the total number of event loops for all drivers
   * @param separate whether each simulated connection gets a separate client
   * @param timeout the timeout of an operation, including retries
   * @throws IOException if the cluster is not found
   */
  public NativeDrivers(
      @Nullable String cluster, List<String> nodes, int threads, boolean separate, Duration timeout)
      throws IOException {
    this.network = new Network(threads);
    this.separate = separate;
    this.options =
        RouterOptions.defaults().withDefaultTimeout(timeout).withMaxInFlightPerGroup(MAX_IN_FLIGHT);
    try (LayoutSources sources = new LayoutSources(nodes, network, null)) {
      this.layout = Discovery.find(sources.all(), cluster, DISCOVERY_TIMEOUT, environment).join();
    } catch (CompletionException e) {
      close();
      Throwable cause = e.getCause();
      throw new IOException(cause == null ? e.toString() : cause.getMessage(), e);
    }
  }

  /** Returns the cluster's id. */
  public String cluster() {
    return layout.clusterId();
  }

  /** Returns the group that owned the key at the time of discovery. */
  public int groupOf(byte[] key) {
    return layout.slots().groupOf(Slots.of(key));
  }

  @Override
  public Driver open(int connections) {
    return new CallbackDriver(
        connections,
        new NativeClient(
            IntStream.range(0, separate ? connections : 1).mapToObj(_ -> newRouter()).toList()));
  }

  /**
   * Creates a router, which sends each request to its group's leader, with separate connections.
   */
  private NativeClient.RouterHandle newRouter() {
    Map<Integer, String> addresses = new TreeMap<>();
    layout
        .groups()
        .forEach(group ->
            group.members().forEach(member -> addresses.put(member.node(), member.address())));
    GrpcConnections streams =
        new GrpcConnections(addresses, NodeClient.Options.of(layout.clusterId()), network);
    Router router =
        new Router(
            layout.slots(), layout.groups(), streams, environment, options, RouterEvents.NONE);
    return new NativeClient.RouterHandle(router, streams);
  }

  @Override
  public void close() {
    timer.close();
    network.close();
  }
}
