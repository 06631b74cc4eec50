package dev.flotilla.bench;

import java.net.URI;
import picocli.CommandLine.TypeConversionException;

/** Where a balancer listens, written as {@code http://host:port}. */
record BalancerAddress(String host, int port) {
  static final BalancerAddress DEFAULT = new BalancerAddress("127.0.0.1", 8080);

  static BalancerAddress parse(String text) {
    URI url = URI.create(text);
    if (url.getHost() == null || !"http".equals(url.getScheme())) {
      throw new TypeConversionException("must look like http://host:port, not " + text);
    }
    return new BalancerAddress(url.getHost(), url.getPort() < 0 ? 80 : url.getPort());
  }

  /** As in a Host header. */
  String authority() {
    return host + ":" + port;
  }

  /** Shown as the default value in the help text. */
  @Override
  public String toString() {
    return "http://" + authority();
  }
}
