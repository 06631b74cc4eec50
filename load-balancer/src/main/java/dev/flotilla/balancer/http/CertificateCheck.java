package dev.flotilla.balancer.http;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.common.tls.CertificateIdentity.Role;
import dev.flotilla.common.tls.TlsDetector;
import io.netty.channel.Channel;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Checks client certificates on a TLS port. Health probes need none. A certificate with the role
 * {@code CLIENT} may access every key, whereas one with {@code USER} has the permissions of the
 * user that it names.
 */
public final class CertificateCheck {
  static final Set<String> PROBE_PATHS = Set.of("/livez", "/reachz", "/readyz", "/health");
  private static final Set<Role> CLIENT_ROLES = Set.of(Role.ADMIN, Role.CLIENT, Role.USER);

  private CertificateCheck() {}

  /**
   * Checks that the connection may request the path. Without token authentication, a certificate is
   * mandatory. Fails with status 400 for plain text on a TLS port, or 401 without a suitable one.
   */
  static void check(Channel connection, String path, boolean authDisabled) {
    if (PROBE_PATHS.contains(path)) {
      return;
    }
    if (TlsDetector.isPlainTextOnTlsPort(connection)) {
      throw HttpProblem.refused(400, "TLS_REQUIRED", "this port speaks https");
    }
    SSLSession session = TlsDetector.session(connection);
    if (authDisabled
        && !isAcceptedClient(session)
        && !(path.equals("/metrics") && hasAnyRole(session, Set.of(Role.MONITOR)))) {
      throw HttpProblem.refused(
          401, "UNAUTHENTICATED", "show a client certificate; flotilla cert create makes one");
    }
  }

  /**
   * Returns whether the connection has an admin, client or user certificate, or needs none. The
   * session is null on a port without TLS.
   */
  public static boolean isAcceptedClient(@Nullable SSLSession session) {
    return session == null || hasAnyRole(session, CLIENT_ROLES);
  }

  /** Returns the certificate's principal, or null for none, a node, a balancer or a backup. */
  public static @Nullable Principal principal(@Nullable SSLSession session) {
    for (CertificateIdentity identity : CertificateIdentity.of(session)) {
      Set<String> roles =
          switch (identity.role()) {
            case ADMIN -> Set.of(AccessRules.ROOT);
            case CLIENT -> Set.of(AccessRules.CLIENT_ROLE);
            case MONITOR -> Set.of(AccessRules.MONITOR_ROLE);
            case USER -> Set.of();
            case BACKUP, NODE, BALANCER -> null;
          };
      if (roles != null) {
        return new Principal(identity.name(), roles, ByteString.EMPTY);
      }
    }
    return null;
  }

  private static boolean hasAnyRole(@Nullable SSLSession session, Set<Role> roles) {
    return CertificateIdentity.of(session).stream()
        .anyMatch(identity -> roles.contains(identity.role()));
  }
}
