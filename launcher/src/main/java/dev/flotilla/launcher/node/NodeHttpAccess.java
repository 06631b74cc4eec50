package dev.flotilla.launcher.node;

import dev.flotilla.launcher.config.ClusterConfig;
import dev.flotilla.net.LocalCaller;
import dev.flotilla.tls.CertificateIdentity;
import dev.flotilla.tls.CertificateIdentity.Role;
import dev.flotilla.tls.Credentials;
import dev.flotilla.tls.TlsDetector;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Who may do what at a node's HTTP port. With TLS the caller's certificate decides, and only health
 * probes need none. Without TLS everybody may read and send commands, and only callers on this
 * machine may change the node, unless the configuration trusts the network.
 */
final class NodeHttpAccess {
  private static final Set<Role> READERS = Set.of(Role.BALANCER, Role.MONITOR, Role.NODE);
  private static final String NEEDS_ADMIN = "this needs a certificate of the role admin";

  private final ClusterConfig config;
  private final @Nullable Credentials credentials;
  private final @Nullable SslContext tls;

  NodeHttpAccess(ClusterConfig config, @Nullable Credentials credentials) {
    this.config = config;
    this.credentials = credentials;
    this.tls = credentials == null ? null : credentials.forPublicServer("http/1.1");
  }

  /** Adds the first handler of a new connection. */
  void encrypt(Channel connection) {
    if (tls != null) {
      connection.pipeline().addLast(new TlsDetector(tls));
    }
  }

  /** The other end, once it has sent something. Call it on the event loop. */
  Caller caller(Channel connection) {
    if (credentials == null) {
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
    /** On another machine, at a port without TLS. */
    REMOTE,
    CLIENT,
    READER,
    /** Without a valid certificate that this port accepts. */
    ANONYMOUS,
    /** Without TLS, at a port with TLS. */
    PLAIN_TEXT;

    /** Why a request that reads, or changes something, is refused; null when it is allowed. */
    @Nullable String denial(boolean changes) {
      return switch (this) {
        case ADMIN -> null;
        case REMOTE ->
            changes
                ? "call from the node's own machine, or set admin: any in its cluster file"
                : null;
        case CLIENT, READER -> changes ? NEEDS_ADMIN : null;
        case ANONYMOUS -> changes ? NEEDS_ADMIN : "this needs a client certificate of this cluster";
        case PLAIN_TEXT -> "this port speaks https";
      };
    }

    /** Whether lines of text are executed, which read and write keys. */
    boolean mayCommand() {
      return this == ADMIN || this == REMOTE || this == CLIENT;
    }
  }
}
