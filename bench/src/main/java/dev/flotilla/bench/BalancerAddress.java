package dev.flotilla.bench;

import java.net.URI;
import picocli.CommandLine.TypeConversionException;

/** The address of a balancer, written as {@code http://host:port}. */
record BalancerAddress(String host, int port) {
  static final BalancerAddress DEFAULT = new BalancerAddress("127.0.0.1", 8080);

  static BalancerAddress parse(String text) {
    URI url = URI.create(text);
    if (url.getHost() == null || !"http".equals(url.getScheme())) {
      throw new TypeConversionException("must look like http://host:port, not " + text);
    }
    return new BalancerAddress(url.getHost(), url.getPort() < 0 ? 80 : url.getPort());
  }

  /** Returns {@code host:port}, as used in an HTTP Host header. */
  String authority() {
    return host + ":" + port;
  }

  /** Returns the URL, which the help text shows as the default value. */
  @Override
  public String toString() {
    return "http://" + authority();
  }
}
