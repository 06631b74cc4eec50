package dev.flotilla.launcher.cluster;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;

/** Queries a server's HTTP health endpoints, which accept plain HTTP even on a TLS port. */
public final class HttpProbe {
  private static final int TIMEOUT_MILLIS = 2_000;
  private static final int MAX_BODY_BYTES = 256;

  /** The result of a probe. The status is 0 if there was no response. */
  private record Result(int status, String body) {}

  private HttpProbe() {}

  public static boolean isReady(String address) {
    return get(address, "/readyz").status == HttpURLConnection.HTTP_OK;
  }

  public static boolean isLiveBalancer(String address) {
    return get(address, "/livez").body.contains("\"live\":true");
  }

  /**
   * Returns whether a balancer is running and not partitioned from the cluster. A balancer reports
   * "minority" if it reaches some nodes, but no majority of any group. Also returns true for a
   * balancer whose release lacks this endpoint.
   */
  public static boolean reachesCluster(String address) {
    Result result = get(address, "/reachz");
    return result.status != 0
        && result.status < HttpURLConnection.HTTP_INTERNAL_ERROR
        && !result.body.contains("\"minority\"");
  }

  private static Result get(String address, String path) {
    try {
      HttpURLConnection connection =
          (HttpURLConnection) URI.create("http://" + address + path).toURL().openConnection();
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      try {
        int status = connection.getResponseCode();
        return new Result(
            status,
            status == HttpURLConnection.HTTP_OK
                ? new String(
                    connection.getInputStream().readNBytes(MAX_BODY_BYTES), StandardCharsets.UTF_8)
                : "");
      } finally {
        connection.disconnect();
      }
    } catch (IOException | IllegalArgumentException e) {
      return new Result(0, "");
    }
  }
}
