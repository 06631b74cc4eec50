package dev.flotilla.balancer.http;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.admission.Caller;
import dev.flotilla.common.tls.TlsDetector;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates the requests of one HTTP connection. The most recent {@link Caller} is cached,
 * because it rarely changes. Not thread-safe.
 */
final class RequestAuthenticator {
  /** Finds the owner of the credentials, of which each port accepts its own kinds. */
  interface Identifier {
    Optional<Principal> identify(AccessRules rules, String credentials);
  }

  private final AdmissionControl admission;
  private final Identifier identifier;
  private final Set<String> proxies;
  private final Channel channel;
  private final Caller anonymousCaller;

  private Caller lastCaller;
  private @Nullable String lastForwarded;
  private @Nullable String lastCredentials;
  private @Nullable AccessRules lastRules;

  /** {@code proxies} are the IP addresses whose {@code X-Forwarded-For} header is trusted. */
  RequestAuthenticator(
      AdmissionControl admission,
      Identifier identifier,
      Set<String> proxies,
      String address,
      Channel channel) {
    this.identifier = identifier;
    this.channel = channel;
    this.admission = admission;
    this.proxies = proxies;
    this.anonymousCaller = admission.connect(address);
    this.lastCaller = anonymousCaller;
  }

  /**
   * Identifies the caller of a request, and checks that it has the required privilege. Fails with
   * status 401 or 403 if access is denied, or 503 until the access rules are loaded.
   */
  Caller authenticate(HttpHeaders headers, Privilege needed, String path) {
    AccessRules rules = admission.access().rules();
    if (!rules.isLoaded() && needed != Privilege.ANYONE) {
      throw HttpProblem.unavailable("the balancer has not loaded the access rules yet");
    }
    // Some proxies append a second header; only the last one is trusted.
    List<String> addresses =
        proxies.contains(anonymousCaller.address()) ? headers.getAll("X-Forwarded-For") : List.of();
    String forwarded = addresses.isEmpty() ? null : addresses.getLast();
    // Public pages ignore credentials, so an expired token cannot block the login.
    String credentials =
        rules.isAuthDisabled() || needed == Privilege.ANYONE ? null : credentials(headers);
    if (rules != lastRules
        || lastCaller.hasExpired()
        || !Objects.equals(forwarded, lastForwarded)
        || !Objects.equals(credentials, lastCredentials)) {
      Caller next = connect(rules, forwarded, credentials);
      disconnectLast();
      lastCaller = next;
      lastForwarded = forwarded;
      lastCredentials = credentials;
      lastRules = rules;
    }
    if (admission.permits(lastCaller, needed)) {
      return lastCaller;
    }
    if (lastCaller.principal() == null) {
      throw HttpProblem.unauthenticated("send a token, as in Authorization: Bearer TOKEN");
    }
    admission.audit().logDenial(lastCaller, path, List.of());
    throw HttpProblem.refused(
        403,
        "FORBIDDEN",
        "permission denied: this needs the level " + needed.name().toLowerCase(Locale.ROOT));
  }

  /** Returns the fetch of the JWT keys that {@link #authenticate} needs, or null without one. */
  @Nullable CompletableFuture<Void> awaitJwtKeys(HttpHeaders headers, Privilege needed) {
    String credentials =
        admission.access().rules().isAuthDisabled() || needed == Privilege.ANYONE
            ? null
            : credentials(headers);
    return credentials == null || credentials.equals(lastCredentials)
        ? null
        : admission.access().awaitJwtKeys(credentials);
  }

  private Caller connect(
      AccessRules rules, @Nullable String forwarded, @Nullable String credentials) {
    Principal principal =
        credentials != null
            ? identify(rules, credentials)
            : CertificateCheck.principal(TlsDetector.session(channel));
    if (forwarded == null && principal == null) {
      return anonymousCaller;
    }
    // The last address is the one that the proxy itself has seen.
    String address =
        forwarded == null
            ? anonymousCaller.address()
            : forwarded.substring(forwarded.lastIndexOf(',') + 1).strip();
    return admission.connect(address, principal);
  }

  private Principal identify(AccessRules rules, String credentials) {
    return identifier
        .identify(rules, credentials)
        .orElseThrow(() -> {
          admission.audit().logFailedLogin(anonymousCaller, "unknown token");
          return HttpProblem.unauthenticated("the token is unknown or has expired");
        });
  }

  private static @Nullable String credentials(HttpHeaders headers) {
    String authorization = headers.get(HttpHeaderNames.AUTHORIZATION);
    return authorization == null ? DashboardLogin.token(headers) : authorization;
  }

  private void disconnectLast() {
    if (lastCaller != anonymousCaller) {
      admission.disconnect(lastCaller);
    }
  }

  void close() {
    disconnectLast();
    lastCaller = anonymousCaller;
    admission.disconnect(anonymousCaller);
  }
}
