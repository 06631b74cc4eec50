package dev.flotilla.bench.server;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/** Sends one-off HTTP requests to the servers of a benchmark. */
public final class LocalHttp {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private LocalHttp() {}

  /**
   * Sends a request and returns the response.
   *
   * @param address the server's host:port
   * @param json the request body, which may be empty
   */
  public static HttpResponse<String> send(String method, String address, String path, String json)
      throws IOException, InterruptedException {
    return send(method, address, path, json, HttpResponse.BodyHandlers.ofString());
  }

  /**
   * Sends a request and returns the response body.
   *
   * @throws IOException if the status is not 200
   */
  public static byte[] call(String method, String address, String path, String json)
      throws IOException, InterruptedException {
    HttpResponse<byte[]> response =
        send(method, address, path, json, HttpResponse.BodyHandlers.ofByteArray());
    if (response.statusCode() != 200) {
      throw new IOException(path + ": " + new String(response.body(), StandardCharsets.UTF_8));
    }
    return response.body();
  }

  private static <T> HttpResponse<T> send(
      String method, String address, String path, String json, HttpResponse.BodyHandler<T> body)
      throws IOException, InterruptedException {
    return CLIENT.send(
        request(address, path)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .build(),
        body);
  }

  private static HttpRequest.Builder request(String address, String path) {
    return HttpRequest.newBuilder(URI.create("http://" + address + path)).timeout(TIMEOUT);
  }

  /**
   * Returns the status of a node's replica of the first data group, g1, or a {@link MissingNode} if
   * there is no such replica.
   */
  public static JsonNode replicaStatus(String node) throws IOException, InterruptedException {
    return JsonMapper.shared()
        .readTree(send("GET", node, "/raft/status?hash=true", "").body())
        .path("groups")
        .valueStream()
        .filter(replica -> replica.path("group").asString().equals("g1"))
        .findFirst()
        .orElse(MissingNode.getInstance());
  }

  /** Returns whether a node or balancer passes its readiness probe. */
  public static boolean isReady(String address) throws InterruptedException {
    try {
      return send("GET", address, "/readyz", "").statusCode() == 200;
    } catch (IOException e) {
      return false;
    }
  }
}
