package dev.flotilla.client.connection;

import java.net.URI;

/** The URLs of a balancer's routes. */
public final class BalancerUrls {
  private BalancerUrls() {}

  /**
   * @param balancer may have a path, below which a proxy serves it
   * @param route begins with a slash
   */
  public static URI of(URI balancer, String route) {
    return balancer.resolve(
        balancer.getRawPath().replaceAll("/+", "/").replaceFirst("/$", "") + route);
  }
}
