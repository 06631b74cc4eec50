package dev.flotilla.balancer.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.NetUtil;
import java.net.URI;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Protects a server in a private network from malicious web pages that are opened inside that
 * network.
 *
 * <ul>
 *   <li>DNS rebinding: a page from {@code evil.example} makes that name resolve to this server and
 *       then reads from it. The server therefore accepts only host names that an attacker cannot
 *       register: IP addresses, names without a dot, names in private domains, and configured
 *       names.
 *   <li>Cross-site request forgery: a page submits a form to this server. State-changing requests
 *       must therefore come from this server's own pages, or from a client that is not a browser.
 * </ul>
 */
public final class HostAndOriginCheck {
  /** Suffixes that are private or cannot be registered (RFC 6761, RFC 6762, RFC 9476). */
  private static final List<String> PRIVATE_DOMAINS =
      List.of(".localhost", ".local", ".internal", ".test", ".home.arpa", ".svc");

  private static final Set<HttpMethod> SAFE_METHODS =
      Set.of(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS);

  private static final Pattern URL = Pattern.compile("[A-Za-z]+://([^/?]*)");

  private final Set<String> hostNames;

  /** Takes the public names of this server, in lower case. */
  public HostAndOriginCheck(Set<String> hostNames) {
    this.hostNames = hostNames;
  }

  /**
   * Throws {@link HttpProblem} with status 400 for a malformed host, 421 for an unknown host, or
   * 403 for a cross-site request.
   */
  public void check(HttpRequest request) {
    HttpHeaders headers = request.headers();
    String host = host(request);
    if (host != null) {
      checkHost(host);
    }
    if (!SAFE_METHODS.contains(request.method()) && isCrossSite(headers, host)) {
      throw HttpProblem.refused(403, "FORBIDDEN", "pages of other sites may not change anything");
    }
  }

  /** Returns the addressed host (RFC 9112, section 3.2), or null for HTTP/1.0 without one. */
  private static @Nullable String host(HttpRequest request) {
    Iterator<String> hosts = request.headers().valueStringIterator(HttpHeaderNames.HOST);
    String host = hosts.hasNext() ? hosts.next() : null;
    if (hosts.hasNext()
        || (host == null && !request.protocolVersion().equals(HttpVersion.HTTP_1_0))) {
      throw HttpProblem.badRequest("a request needs exactly one Host header");
    }
    if (host != null) {
      requireValid(host);
    }
    Matcher url = request.uri().startsWith("/") ? null : URL.matcher(request.uri());
    return url != null && url.lookingAt() ? requireValid(url.group(1)) : host;
  }

  private static String requireValid(String host) {
    String name = withoutPort(host);
    boolean valid =
        !name.startsWith("[") || (name.endsWith("]") && NetUtil.isValidIpV6Address(name));
    for (int i = 0; i < name.length() && name.charAt(0) != '['; i++) {
      char c = name.charAt(i);
      valid &= (c < 0x80 && Character.isLetterOrDigit(c)) || "-._~%!$&'()*+,;=".indexOf(c) >= 0;
    }
    for (int i = name.length() + 1; i < host.length(); i++) {
      valid &= host.charAt(i) >= '0' && host.charAt(i) <= '9';
    }
    if (!valid) {
      throw HttpProblem.badRequest("the Host must be a name or an address, with or without a port");
    }
    return host;
  }

  private void checkHost(String host) {
    String name = withoutPort(host).toLowerCase(Locale.ROOT);
    if (name.endsWith(".")) {
      name = name.substring(0, name.length() - 1); // trailing dot of a fully qualified name
    }
    if (name.indexOf('.') < 0
        || name.startsWith("[")
        || NetUtil.isValidIpV4Address(name)
        || isPrivate(name)
        || hostNames.contains(name)) {
      return;
    }
    throw HttpProblem.refused(
        421,
        "UNKNOWN_HOST",
        "the host name " + JsonBody.truncate(name) + " is not listed in balancer.host-names");
  }

  private static boolean isPrivate(String name) {
    return PRIVATE_DOMAINS.stream().anyMatch(name::endsWith);
  }

  private static String withoutPort(String host) {
    int colon = host.lastIndexOf(':');
    return colon < 0 || host.endsWith("]") ? host : host.substring(0, colon);
  }

  private static boolean isCrossSite(HttpHeaders headers, @Nullable String host) {
    String site = headers.get("Sec-Fetch-Site");
    if (site != null) {
      return !site.equals("same-origin") && !site.equals("none");
    }
    // Browsers send Sec-Fetch-Site only to HTTPS and localhost, but Origin with every
    // state-changing request.
    String origin = headers.get(HttpHeaderNames.ORIGIN);
    return origin != null && !authority(origin).equalsIgnoreCase(host);
  }

  private static String authority(String origin) {
    try {
      String authority = URI.create(origin).getRawAuthority();
      return authority == null ? "" : authority;
    } catch (IllegalArgumentException e) {
      return "";
    }
  }
}
