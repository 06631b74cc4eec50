package dev.flotilla.client.connection;

import java.net.URI;

/** Builds the URLs of a balancer's HTTP endpoints. */
public final class BalancerUrls {
  private BalancerUrls() {}

  /**
   * Appends a route, which begins with a slash, to a base URL, which may include the path prefix of
   * a reverse proxy.
   */
  public static URI of(URI balancer, String route) {
    return balancer.resolve(
        balancer.getRawPath().replaceAll("/+", "/").replaceFirst("/$", "") + route);
  }
}
