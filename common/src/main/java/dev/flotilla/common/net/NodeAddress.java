package dev.flotilla.common.net;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Optional;

/**
 * The address of a server, written as {@code host:port} with IPv6 hosts in brackets. The component
 * {@code host} has no brackets, and port 0 is meaningful only for listening.
 */
public record NodeAddress(String host, int port) {

  public NodeAddress {
    if (host.isEmpty() || port < 0 || port > 65_535) {
      throw new IllegalArgumentException("not an address: '" + host + "' port " + port);
    }
  }

  /** Parses {@code host:port}, or throws {@code IllegalArgumentException}. */
  public static NodeAddress parse(String text) {
    int colon = text.lastIndexOf(':');
    String host = colon < 0 ? "" : text.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    } else if (host.indexOf(':') >= 0) {
      throw new IllegalArgumentException("'" + text + "': put brackets around an IPv6 address");
    }
    try {
      return new NodeAddress(host, Integer.parseInt(text, colon + 1, text.length(), 10));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("'" + text + "' is not host:port", e);
    }
  }

  /** Returns the socket address if the host is an IP literal, which needs no DNS lookup. */
  Optional<InetSocketAddress> literalAddress() {
    if (!NetUtil.isValidIpV4Address(host) && !NetUtil.isValidIpV6Address(host)) {
      return Optional.empty();
    }
    try {
      return Optional.of(new InetSocketAddress(InetAddress.getByName(host), port));
    } catch (UnknownHostException unknownScope) {
      return Optional.empty();
    }
  }

  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
