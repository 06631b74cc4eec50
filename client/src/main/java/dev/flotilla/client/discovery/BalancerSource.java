package dev.flotilla.client.discovery;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.connection.BalancerUrls;
import dev.flotilla.client.connection.TlsFailures;
import dev.flotilla.client.exchange.ProblemJson;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Fetches the cluster's layout over HTTP from the balancer with the given base URL. */
public record BalancerSource(URI balancer, HttpClient http) implements LayoutSource {
  /** Path at which a balancer serves its {@link ClusterLayout}. */
  public static final String PATH = "/v1/layout";

  public static final String CONTENT_TYPE = "application/x-protobuf";

  @Override
  public CompletableFuture<ClusterLayout> fetch(Duration timeout) {
    return get(BalancerUrls.of(balancer, PATH), timeout)
        .handle((response, failure) -> {
          if (failure != null) {
            throw new CompletionException(explain(failure));
          }
          String type = response.headers().firstValue("Content-Type").orElse("");
          if (response.statusCode() == 401) {
            throw new CompletionException(
                new DiscoveryException(reason(response), DiscoveryException.Kind.NEEDS_LOGIN));
          }
          if (response.statusCode() != 200 || !type.equals(CONTENT_TYPE)) {
            throw discoveryFailure(reason(response));
          }
          try {
            return ClusterLayout.parseFrom(response.body());
          } catch (InvalidProtocolBufferException e) {
            throw discoveryFailure("its answer cannot be read");
          }
        });
  }

  private CompletableFuture<HttpResponse<byte[]>> get(URI url, Duration timeout) {
    HttpRequest request = HttpRequest.newBuilder(url).timeout(timeout).build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray());
  }

  private static DiscoveryException explain(Throwable failure) {
    // Timeouts are checked first, because the JDK gives a handshake that times out a
    // ConnectException as its cause.
    if (failure instanceof HttpTimeoutException
        || failure.getCause() instanceof HttpTimeoutException) {
      return DiscoveryException.timedOut();
    }
    return new DiscoveryException(
        DiscoveryException.isRefusedConnection(failure)
            ? "nothing listens there"
            : TlsFailures.describe(failure).orElse("this is not a Flotilla balancer"));
  }

  private static String reason(HttpResponse<byte[]> response) {
    int status = response.statusCode();
    String reason =
        switch (status) {
          case 400 ->
              ProblemJson.member(new String(response.body(), StandardCharsets.UTF_8), "code")
                      .orElse("")
                      .equals("TLS_REQUIRED")
                  ? "it requires TLS; use https:// and a client certificate"
                  : "this is not a Flotilla balancer";
          case 401 -> "it requires a login; connect with a token, or with TLS and a certificate";
          case 403 -> "it denies access";
          case 421 -> "it does not answer to this host name";
          case 502, 503, 504 -> "it is not ready, or a proxy cannot reach it";
          default -> "this is not a Flotilla balancer";
        };
    return reason + " (HTTP " + status + ")";
  }

  private static CompletionException discoveryFailure(String reason) {
    return new CompletionException(new DiscoveryException(reason));
  }

  @Override
  public String toString() {
    return balancer.toString();
  }
}
