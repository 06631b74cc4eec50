package dev.flotilla.balancer.http;

import dev.flotilla.common.tls.Credentials;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings of an HTTP server.
 *
 * @param port the port to listen on, or 0 for any free port
 * @param hostNames the public host names that {@link HostAndOriginCheck} accepts
 * @param proxies the IP addresses of reverse proxies whose {@code X-Forwarded-For} is trusted
 * @param drain how long closing waits for requests in flight
 * @param credentials the TLS credentials, or null for plain text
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
