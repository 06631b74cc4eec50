package dev.flotilla.server.node;

import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.LocalCaller;
import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.common.tls.CertificateIdentity.Role;
import dev.flotilla.common.tls.Credentials;
import dev.flotilla.common.tls.TlsDetector;
import dev.flotilla.raft.transport.SecretCheck;
import dev.flotilla.server.config.ClusterConfig;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Access control for a node's HTTP port. With TLS, the client certificate determines the caller's
 * permissions, and only health probes need none. Without TLS, any caller may read the status, and
 * administration requires a local caller or {@code admin: any}. While the node requires the
 * cluster's secret, administration needs it as a bearer token, and the line protocol is closed.
 */
final class NodeHttpAccess {
  /** The roles of a {@code READER}, who may read the status, but has no access to keys. */
  private static final Set<Role> READERS = Set.of(Role.BALANCER, Role.MONITOR, Role.NODE);

  private static final String BEARER = "Bearer ";
  private static final String NEEDS_ADMIN = "this needs a certificate of the role admin";

  private final ClusterConfig config;
  private final @Nullable Credentials credentials;
  private final @Nullable SslContext tls;
  private final @Nullable ClusterSecret secret;
  private final Supplier<SecretCheck.Mode> mode;

  NodeHttpAccess(
      ClusterConfig config,
      @Nullable Credentials credentials,
      @Nullable ClusterSecret secret,
      Supplier<SecretCheck.Mode> mode) {
    this.secret = secret;
    this.mode = mode;
    this.config = config;
    this.credentials = credentials;
    // A public server completes the handshake even without a client certificate.
    this.tls = credentials == null ? null : credentials.forPublicServer("http/1.1");
  }

  /** Adds the TLS handler to a new connection, if TLS is configured. */
  void addTlsHandler(Channel connection) {
    if (tls != null) {
      connection.pipeline().addLast(new TlsDetector(tls));
    }
  }

  private boolean hasSecret(@Nullable String authorization) {
    ClusterSecret.Key key = secret == null ? null : secret.current();
    return key != null
        && authorization != null
        && authorization.regionMatches(/* ignoreCase= */ true, 0, BEARER, 0, BEARER.length())
        && key.acceptsBearer(authorization.substring(BEARER.length()).strip());
  }

  /**
   * Identifies the caller. Call on the event loop, after the first bytes have arrived.
   *
   * @param authorization the HTTP header of that name, or null
   */
  Caller caller(Channel connection, @Nullable String authorization) {
    if (credentials == null) {
      if (mode.get() != SecretCheck.Mode.OPEN && !hasSecret(authorization)) {
        return Caller.WITHOUT_SECRET;
      }
      boolean isTrusted =
          config.adminFromAnywhere()
              || LocalCaller.isLocal(connection.remoteAddress(), connection.localAddress());
      return isTrusted ? Caller.ADMIN : Caller.REMOTE;
    }
    SSLSession session = TlsDetector.session(connection);
    if (session == null) {
      return Caller.PLAIN_TEXT;
    }
    if (credentials.isRevoked(session)) {
      return Caller.ANONYMOUS;
    }
    List<Role> roles =
        CertificateIdentity.of(session).stream()
            .filter(identity -> identity.cluster().equals(config.clusterId()))
            .map(CertificateIdentity::role)
            .toList();
    if (roles.contains(Role.ADMIN)) {
      return Caller.ADMIN;
    }
    if (roles.contains(Role.CLIENT)) {
      return Caller.CLIENT;
    }
    return roles.stream().anyMatch(READERS::contains) ? Caller.READER : Caller.ANONYMOUS;
  }

  enum Caller {
    ADMIN,
    /** A caller from another machine, when TLS is off. */
    REMOTE,
    /** A caller without the secret that the node requires. */
    WITHOUT_SECRET,

    CLIENT,
    READER,
    /** A TLS caller without an accepted certificate. */
    ANONYMOUS,
    /** A plain-text caller on a TLS port. */
    PLAIN_TEXT;

    /** Returns the reason for denying this caller's request, or null if the request is allowed. */
    @Nullable String denialReason(boolean isMutation) {
      return switch (this) {
        case ADMIN -> null;
        case REMOTE ->
            isMutation
                ? "call from the node's own machine, or set admin: any in its cluster file"
                : null;
        case WITHOUT_SECRET ->
            isMutation
                ? "this needs the content of %s as a bearer token"
                    .formatted(ClusterSecret.FILE_NAME)
                : null;
        case CLIENT, READER -> isMutation ? NEEDS_ADMIN : null;
        case ANONYMOUS ->
            isMutation ? NEEDS_ADMIN : "this needs a client certificate of this cluster";
        case PLAIN_TEXT -> "this port speaks https";
      };
    }

    /** Returns whether the caller may read and write keys through the line protocol. */
    boolean mayUseLineProtocol() {
      return this == ADMIN || this == REMOTE || this == CLIENT;
    }
  }
}
