package dev.flotilla.balancer.http;

import dev.flotilla.tls.Credentials;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the HTTP server.
 *
 * @param port 0 = any free port
 * @param hostNames public host names by which callers may address this server; see {@link
 *     SiteCheck}
 * @param proxies IP addresses of reverse proxies, whose {@code X-Forwarded-For} names the caller
 * @param drain how long closing waits for requests in flight
 * @param credentials for TLS; null = plain text
 */
public record HttpOptions(
    String host,
    int port,
    Set<String> hostNames,
    Set<String> proxies,
    Duration drain,
    @Nullable Credentials credentials) {

  public HttpOptions {
    hostNames = Set.copyOf(hostNames);
    proxies = Set.copyOf(proxies);
  }

  public static HttpOptions of(String host, int port, Duration drain) {
    return new HttpOptions(host, port, Set.of(), Set.of(), drain, null);
  }

  /** Whether the port accepts remote connections without TLS. */
  public boolean isInsecure() {
    InetAddress address = new InetSocketAddress(host, port).getAddress();
    return credentials == null && (address == null || !address.isLoopbackAddress());
  }
}
