package dev.flotilla.backup.plugins;

import dev.flotilla.backup.plugin.S3Settings;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * Interprets {@code HTTPS_PROXY}, {@code HTTP_PROXY} and {@code NO_PROXY} as curl and Go do. The
 * AWS SDK's built-in support picks the variable by the proxy's scheme, and does not match domain
 * suffixes or CIDR ranges.
 */
final class Proxies {
  private static final Pattern PROXY =
      Pattern.compile(
          "(?i)(?:(https?)://)?(?:([^:@/]*)(?::(?!//)(.*))?@)?([a-z0-9.-]+|\\[[0-9a-f:]+])(?::([0-9]{1,5}))?/?");

  private Proxies() {}

  static ProxyConfiguration configurationFor(URI server, S3Settings.NetworkSettings route)
      throws IOException {
    boolean secure = server.getScheme().equals("https");
    String proxy = secure ? route.httpsProxy() : route.httpProxy();
    ProxyConfiguration.Builder configuration =
        ProxyConfiguration.builder()
            .useEnvironmentVariableValues(false)
            .useSystemPropertyValues(false);
    if (proxy.isEmpty()) {
      // A system property such as https.proxyHost may still configure a proxy.
      Proxy systemProxy = ProxySelector.getDefault().select(server).getFirst();
      if (systemProxy.type() != Proxy.Type.HTTP
          || !(systemProxy.address() instanceof InetSocketAddress address)) {
        return configuration.build();
      }
      proxy = address.getHostString() + ":" + address.getPort();
    }
    if (isExempt(server, route.noProxy())) {
      return configuration.build();
    }
    Matcher url = PROXY.matcher(proxy);
    if (!url.matches()) {
      // The message omits the value, which may contain a password.
      throw new IOException(
          (secure ? "HTTPS_PROXY" : "HTTP_PROXY")
              + " must look like http://USER:PASSWORD@HOST:PORT");
    }
    String scheme = url.group(1) == null ? "http" : url.group(1).toLowerCase(Locale.ROOT);
    String port = url.group(5) == null ? "" + defaultPort(scheme) : url.group(5);
    configuration.endpoint(URI.create(scheme + "://" + url.group(4) + ":" + port));
    if (url.group(2) != null) {
      configuration
          .username(decode(url.group(2)))
          .password(url.group(3) == null ? "" : decode(url.group(3)));
    }
    return configuration.build();
  }

  private static int defaultPort(String scheme) {
    return scheme.equals("https") ? 443 : 80;
  }

  private static String decode(String text) {
    return URLDecoder.decode(
        text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  /** An entry is {@code *}, a domain or address with an optional port, or a CIDR range. */
  static boolean isExempt(URI server, String noProxy) {
    String host = server.getHost().toLowerCase(Locale.ROOT);
    int port = server.getPort() < 0 ? defaultPort(server.getScheme()) : server.getPort();
    return Arrays.stream(noProxy.toLowerCase(Locale.ROOT).split("[,\\s]+"))
        .map(entry -> entry.replaceFirst("^\\*?\\.", ""))
        .anyMatch(entry ->
            entry.equals("*")
                || ("." + host).endsWith("." + entry)
                || ("." + host + ":" + port).endsWith("." + entry)
                || isInNetwork(host, entry));
  }

  private static boolean isInNetwork(String host, String network) {
    try {
      String[] parts = network.split("/", 2);
      byte[] address = InetAddress.ofLiteral(host).getAddress();
      byte[] networkAddress = InetAddress.ofLiteral(parts[0]).getAddress();
      int hostBits =
          parts.length == 1 ? 0 : Byte.SIZE * networkAddress.length - Integer.parseInt(parts[1]);
      return address.length == networkAddress.length
          && new BigInteger(1, address).xor(new BigInteger(1, networkAddress)).bitLength()
              <= hostBits;
    } catch (IllegalArgumentException _) {
      return false; // the host or the entry is not an IP address
    }
  }
}
