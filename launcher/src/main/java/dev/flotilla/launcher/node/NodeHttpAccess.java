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
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Who may do what at a node's HTTP port. With TLS the caller's certificate decides, and only health
 * probes need none. Without TLS everybody may read and send commands, and only callers on this
 * machine may change the node, unless the configuration trusts the network.
 */
final class NodeHttpAccess {
  private static final Set<String> PROBES = Set.of("/livez", "/readyz");
  private static final Set<Role> READERS =
      Set.of(Role.ADMIN, Role.BALANCER, Role.CLIENT, Role.MONITOR, Role.NODE);
  private static final Set<Role> COMMANDERS = Set.of(Role.ADMIN, Role.CLIENT);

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
      return new Caller.Address(
          config.adminFromAnywhere()
              || LocalCaller.isLocal(connection.remoteAddress(), connection.localAddress()));
    }
    SSLSession session = TlsDetector.session(connection);
    if (session != null && credentials.isRevoked(session)) {
      return new Caller.Certificate(List.of());
    }
    return session == null
        ? new Caller.PlainText()
        : new Caller.Certificate(
            CertificateIdentity.of(session).stream()
                .filter(identity -> identity.cluster().equals(config.clusterId()))
                .map(CertificateIdentity::role)
                .toList());
  }

  sealed interface Caller {
    /**
     * Why a request is refused; empty when it is not.
     *
     * @param changes whether it changes something
     */
    Optional<String> objection(String path, boolean changes);

    /** Whether lines of text are executed, which read and write keys. */
    boolean mayCommand();

    /** At a port without TLS. */
    record Address(boolean mayChange) implements Caller {
      @Override
      public Optional<String> objection(String path, boolean changes) {
        return changes && !mayChange
            ? Optional.of("call from the node's own machine, or set admin: any in its cluster file")
            : Optional.empty();
      }

      @Override
      public boolean mayCommand() {
        return true;
      }
    }

    /** At a port with TLS. */
    record PlainText() implements Caller {
      @Override
      public Optional<String> objection(String path, boolean changes) {
        return PROBES.contains(path) ? Optional.empty() : Optional.of("this port speaks https");
      }

      @Override
      public boolean mayCommand() {
        return false;
      }
    }

    /**
     * @param roles empty when there is no certificate, or one of another cluster
     */
    record Certificate(List<Role> roles) implements Caller {
      @Override
      public Optional<String> objection(String path, boolean changes) {
        Set<Role> allowed = changes ? Set.of(Role.ADMIN) : READERS;
        return PROBES.contains(path) || roles.stream().anyMatch(allowed::contains)
            ? Optional.empty()
            : Optional.of(
                changes
                    ? "this needs a certificate of the role admin"
                    : "this needs a client certificate of this cluster");
      }

      @Override
      public boolean mayCommand() {
        return roles.stream().anyMatch(COMMANDERS::contains);
      }
    }
  }
}
