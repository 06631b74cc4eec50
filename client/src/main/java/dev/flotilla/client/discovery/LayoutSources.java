package dev.flotilla.client.discovery;

import dev.flotilla.common.net.Network;
import dev.flotilla.common.net.NodeAddress;
import dev.flotilla.common.tls.Credentials;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The configured seed nodes and balancers, from which a client fetches the cluster's layout. */
public final class LayoutSources implements AutoCloseable {
  private final List<LayoutSource> sources = new ArrayList<>();
  private final @Nullable Credentials credentials;
  private @Nullable HttpClient http;

  /**
   * Creates a source for each address.
   *
   * @param addresses {@code host:port} of a node, {@code http://host:port} of a balancer
   * @param credentials for balancers at {@code https://}, or null to trust the system's certificate
   *     authorities
   * @throws IllegalArgumentException when an address is malformed
   */
  public LayoutSources(List<String> addresses, Network network, @Nullable Credentials credentials) {
    this.credentials = credentials;
    for (String address : addresses) {
      sources.add(
          address.startsWith("http://") || address.startsWith("https://")
              ? new BalancerSource(URI.create(address), http())
              : new NodeSource(NodeAddress.parse(address), network, credentials != null));
    }
  }

  private HttpClient http() {
    HttpClient client = http;
    if (client == null) {
      HttpClient.Builder builder = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
      client =
          (credentials == null ? builder : builder.sslContext(credentials.sslContext())).build();
      http = client;
    }
    return client;
  }

  public List<LayoutSource> all() {
    return List.copyOf(sources);
  }

  @Override
  public void close() {
    if (http != null) {
      http.shutdownNow();
    }
  }
}
