package dev.flotilla.bench.client;

import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.protocol.EtcdClient;
import dev.flotilla.bench.protocol.EtcdJsonProtocol;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Creates the load generator's drivers (sets of client connections) for etcd. All clients connect
 * to the leader, because a follower would forward writes and read index requests, which costs extra
 * CPU time on the one machine that runs all members.
 */
public final class EtcdDrivers implements SystemDrivers {

  /** The client type that multiplexes all operations over one gRPC channel. */
  public static final String GRPC_SHARED_CHANNEL = "grpc-shared";

  /** The client type with one gRPC channel, and so one TCP connection, per concurrent operation. */
  public static final String GRPC_SEPARATE_CHANNELS = "grpc-separate";

  /**
   * The client type with one keep-alive connection to the JSON gateway per concurrent operation.
   */
  public static final String JSON = "json";

  @Override
  public Driver.Factory factory(String clientType, String cluster, List<String> servers)
      throws IOException {
    String leader = leader(servers);
    InetSocketAddress address = SystemDrivers.address(leader);
    return switch (clientType) {
      case GRPC_SHARED_CHANNEL -> EtcdClient.drivers(address, /* separate= */ false, TIMEOUT);
      case GRPC_SEPARATE_CHANNELS -> EtcdClient.drivers(address, /* separate= */ true, TIMEOUT);
      case JSON -> new EtcdJsonProtocol(leader).drivers(address, TIMEOUT);
      default -> throw new IllegalArgumentException("etcd has no client type " + clientType);
    };
  }

  /**
   * Returns the leader's address, by querying each member through the JSON gateway.
   *
   * @throws IOException if no member is the leader, or a member does not respond
   */
  public static String leader(List<String> servers) throws IOException {
    JsonMapper json = JsonMapper.builder().build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (String server : servers) {
        HttpRequest request =
            HttpRequest.newBuilder(URI.create("http://" + server + "/v3/maintenance/status"))
                .timeout(Duration.ofSeconds(1))
                .POST(HttpRequest.BodyPublishers.ofString("{}"))
                .build();
        JsonNode status =
            json.readTree(http.send(request, HttpResponse.BodyHandlers.ofString()).body());
        String self = status.path("header").path("member_id").asString("");
        if (!self.isEmpty() && self.equals(status.path("leader").asString(""))) {
          return server;
        }
      }
    } catch (JacksonException e) {
      throw new IOException("an etcd member did not return JSON; it may still be starting", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    throw new IOException("no member of etcd says that it leads");
  }
}
