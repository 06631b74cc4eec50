package dev.flotilla.common.tls;

import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.SslSocketAndEnginePeerVerifier;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslServerSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The certificate, key and trusted authorities of a process, reloaded every two seconds. New
 * connections use the new certificates; open ones stay until their certificate expires, is revoked
 * or loses its authority. Invalid or inconsistent files, as during a rotation, can only withdraw
 * trust.
 */
public final class Credentials implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Credentials.class);
  private static final Duration RELOAD_INTERVAL = Duration.ofSeconds(2);
  private static final String PROTOCOL = "TLSv1.3";
  static final String TLS_1_2 = "TLSv1.2";

  /** The suites of TLS 1.3, and those of TLS 1.2 that have forward secrecy and AEAD. */
  private static final List<String> MODERN_CIPHERS =
      List.of(
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

  /**
   * BoringSSL if netty-tcnative is on the class path and loads. The JDK's ciphers are slow until
   * the JIT has optimized them, which takes a minute on a loaded server.
   */
  private static final SslProvider PROVIDER =
      OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;

  /**
   * The TLS session timeout. The timeout is minimal, because a resumed session skips validating the
   * peer's certificate, which may since have been revoked or lost its trusted authority. Servers
   * accept session tickets for longer than this, so they should issue none: {@code
   * jdk.tls.server.newSessionTicketCount=0} and, for BoringSSL, {@code
   * jdk.tls.server.enableSessionTicketExtension=false}.
   */
  private static final int SESSION_SECONDS = 1;

  /** The expiry time of the peer's certificate, cached as reading a session's chain is slow. */
  private static final AttributeKey<Instant> PEER_EXPIRES =
      AttributeKey.valueOf(Credentials.class, "peer-expires");

  /** The authorities against which the peer's chain was last validated, which is slow. */
  private static final AttributeKey<List<X509Certificate>> CHECKED_AUTHORITIES =
      AttributeKey.valueOf(Credentials.class, "checked-authorities");

  private final CertificateFiles files;
  private final InstantSource clock;
  private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
  private final AdvancedTlsX509TrustManager trust;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final List<OpenSslServerSessionContext> sessions = new CopyOnWriteArrayList<>();
  private final PeriodicTask reloadTask = Tasks.PROCESS.named("certificates");
  private final PeriodicTask connectionCheckTask = Tasks.PROCESS.named("connection-check");
  private final SslContext server;
  private final SslContext client;
  private volatile CertificateSet current;
  private volatile CertificateSet lastValid;
  private volatile boolean allowsTls12;
  private long reloadCount;
  private String lastError = "";

  private Credentials(CertificateFiles files, InstantSource clock)
      throws IOException, GeneralSecurityException {
    this.clock = clock;
    this.files = files;
    this.current = CertificateSet.read(files);
    this.lastValid = current;
    this.trust =
        AdvancedTlsX509TrustManager.newBuilder()
            .setVerification(Verification.CERTIFICATE_AND_HOST_NAME_VERIFICATION)
            .setSslSocketAndEnginePeerVerifier(new PeerCheck())
            .build();
    install(current);
    this.server =
        build(
            GrpcSslContexts.configure(
                SslContextBuilder.forServer(keys).clientAuth(ClientAuth.REQUIRE), PROVIDER),
            PROTOCOL);
    this.client =
        build(
            GrpcSslContexts.configure(SslContextBuilder.forClient().keyManager(keys), PROVIDER),
            PROTOCOL);
  }

  /**
   * Loads the files, and reloads them whenever they change until {@link #close} is called.
   *
   * @throws IOException if a file is unreadable or invalid, naming the file and the problem
   */
  public static Credentials load(CertificateFiles files) throws IOException {
    return load(files, InstantSource.system());
  }

  /** Takes the clock that decides when the certificates of open connections have expired. */
  public static Credentials load(CertificateFiles files, InstantSource clock) throws IOException {
    try {
      Credentials loaded = new Credentials(files, clock);
      loaded.reloadTask.repeat(RELOAD_INTERVAL, loaded::reloadAndCheck);
      return loaded;
    } catch (GeneralSecurityException e) {
      throw new IOException(files.authorities() + ": " + e.getMessage(), e);
    }
  }

  private void install(CertificateSet found) throws IOException, GeneralSecurityException {
    trust.updateTrustCredentials(found.authorities().toArray(X509Certificate[]::new));
    keys.updateIdentityCredentials(found.chain().toArray(X509Certificate[]::new), found.key());
    current = found;
    // Invalidate any session tickets that BoringSSL issued before this reload.
    byte[] sessionIdContext = Long.toHexString(++reloadCount).getBytes(StandardCharsets.US_ASCII);
    sessions.forEach(each -> each.setSessionIdContext(sessionIdContext));
  }

  private void reloadAndCheck() throws IOException, GeneralSecurityException {
    try {
      reload();
    } finally {
      connectionCheckTask.run(() -> listeners.forEach(Runnable::run));
    }
  }

  private void reload() throws IOException, GeneralSecurityException {
    try {
      if (!current.revoked().isEmpty() && Files.notExists(files.revoked())) {
        throw new IOException(files.revoked() + ": there is no such file any more");
      }
      CertificateSet found = CertificateSet.read(files);
      lastValid = found;
      lastError = "";
      if (!found.sameAs(current)) {
        install(found);
        log.info(
            "event=certificates-replaced file={} expires={} authorities={} revoked={}",
            files.certificate(),
            expires(),
            found.authorities().size(),
            found.revoked().size());
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      String text = String.valueOf(e.getMessage());
      if (!text.equals(lastError)) {
        lastError = text;
        log.warn("event=certificates-not-replaced problem=\"{}\"", text);
      }
      CertificateSet restricted = lastValid.withListsOf(current).restrictedBy(files);
      if (!restricted.sameAs(current)) {
        install(restricted);
      }
      throw new IOException(text, e);
    }
  }

  /**
   * Registers a listener that is called every two seconds, on a thread that may block. The listener
   * should pass its open connections to {@link #closeIfInvalid}.
   */
  public void addCheckListener(Runnable listener) {
    listeners.add(listener);
  }

  /** Returns the identities (cluster, role and name) in this process's certificate. */
  public List<CertificateIdentity> identities() {
    return CertificateIdentity.of(current.chain().getFirst());
  }

  /** Returns when this process's certificate expires. */
  public Instant expires() {
    return current.chain().getFirst().getNotAfter().toInstant();
  }

  public boolean hasExpired() {
    return clock.instant().isAfter(expires());
  }

  /** Returns when the last of the trusted authorities expires. */
  public Instant authoritiesExpire() {
    return lastValid.authorities().stream()
        .map(authority -> authority.getNotAfter().toInstant())
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  /** Returns whether the peer's certificate is revoked. */
  public boolean isRevoked(SSLSession session) {
    return CertificateIdentity.certificate(session).map(current::isRevoked).orElse(false);
  }

  /**
   * Closes the connection if the peer's certificate has expired, is revoked or has lost its
   * authority.
   */
  public void closeIfInvalid(Channel connection) {
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    ChannelHandlerContext first = connection.pipeline().firstContext();
    if (tls == null || first == null || !tls.handshakeFuture().isSuccess()) {
      return;
    }
    SSLSession session = tls.engine().getSession();
    Attribute<Instant> expires = connection.attr(PEER_EXPIRES);
    if (expires.get() == null) {
      expires.set(peerExpires(session));
    }
    if (clock.instant().isAfter(expires.get())) {
      closeConnection(first, "expired");
    } else if (!current.revoked().isEmpty() && isRevoked(session)) {
      closeConnection(first, "revoked");
    } else if (hasLostAuthority(connection, session)) {
      closeConnection(first, "untrusted");
    }
  }

  private static void closeConnection(ChannelHandlerContext first, String reason) {
    log.warn("event={}-connection-closed remote={}", reason, first.channel().remoteAddress());
    // Bypass the HTTP/2 handler, which would wait for its streams to end.
    first.close();
  }

  private boolean hasLostAuthority(Channel connection, SSLSession session) {
    CertificateSet now = current;
    Attribute<List<X509Certificate>> checked = connection.attr(CHECKED_AUTHORITIES);
    if (now.authorities().equals(checked.get())) {
      return false;
    }
    List<X509Certificate> chain = peerChain(session);
    if (!chain.isEmpty() && !now.trusts(chain)) {
      return true;
    }
    checked.set(now.authorities());
    return false;
  }

  /** Returns the earliest expiry time in the peer's certificate chain. */
  private static Instant peerExpires(SSLSession session) {
    return peerChain(session).stream()
        .map(certificate -> certificate.getNotAfter().toInstant())
        .min(Comparator.naturalOrder())
        .orElse(Instant.MAX);
  }

  private static List<X509Certificate> peerChain(SSLSession session) {
    try {
      return Arrays.stream(session.getPeerCertificates()).map(X509Certificate.class::cast).toList();
    } catch (SSLPeerUnverifiedException e) {
      return List.of(); // The peer presented no certificate.
    }
  }

  /** Returns the context for gRPC servers, which require a client certificate. */
  public SslContext forServer() {
    return server;
  }

  /** Makes later contexts of {@link #forPublicServer} accept TLS 1.2 too. */
  public void allowTls12() {
    allowsTls12 = true;
  }

  /** Returns a server context with optional client certificates, and ALPN protocols by priority. */
  public SslContext forPublicServer(String... protocols) {
    SslContextBuilder builder =
        SslContextBuilder.forServer(keys)
            .sslProvider(PROVIDER)
            .clientAuth(ClientAuth.OPTIONAL)
            .applicationProtocolConfig(
                new ApplicationProtocolConfig(
                    ApplicationProtocolConfig.Protocol.ALPN,
                    ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                    ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                    protocols));
    return allowsTls12
        ? build(builder.ciphers(MODERN_CIPHERS), PROTOCOL, TLS_1_2)
        : build(builder, PROTOCOL);
  }

  /** Returns the context for gRPC channels. */
  public SslContext forClient() {
    return client;
  }

  private SslContext build(SslContextBuilder builder, String... versions) {
    try {
      SslContext context =
          builder
              // Advertise no CAs in the handshake, because BoringSSL never reloads that list.
              .trustManager(new NoIssuersTrustManager(trust))
              .protocols(versions)
              .sessionTimeout(SESSION_SECONDS)
              .build();
      if (context.sessionContext() instanceof OpenSslServerSessionContext serverSessions) {
        sessions.add(serverSessions);
      }
      return context;
    } catch (SSLException e) {
      throw new IllegalStateException("this Java has no " + PROTOCOL, e);
    }
  }

  /** Returns a context for clients that use the JDK's TLS API. */
  public SSLContext sslContext() {
    try {
      SSLContext context = SSLContext.getInstance(PROTOCOL);
      context.init(new KeyManager[] {keys}, new TrustManager[] {trust}, new SecureRandom());
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no " + PROTOCOL, e);
    }
  }

  /** Stops reading the files. Connections are not affected. */
  @Override
  public void close() {
    reloadTask.close();
    connectionCheckTask.close();
  }

  /** Checks revocation and cluster name, in addition to the standard validation. */
  private final class PeerCheck implements SslSocketAndEnginePeerVerifier {
    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      verify(chain);
    }

    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      verify(chain);
    }

    private static Set<String> clusters(List<CertificateIdentity> identities) {
      return identities.stream().map(CertificateIdentity::cluster).collect(Collectors.toSet());
    }

    private void verify(X509Certificate[] chain) throws CertificateException {
      for (X509Certificate certificate : chain) {
        if (current.isRevoked(certificate)) {
          throw new CertificateException(
              "certificate " + certificate.getSerialNumber().toString(16) + " is revoked");
        }
      }
      // Several clusters may trust one authority.
      Set<String> clusters = clusters(identities());
      Set<String> others = clusters(CertificateIdentity.of(chain[0]));
      if (!clusters.isEmpty() && !others.isEmpty() && Collections.disjoint(clusters, others)) {
        throw new CertificateException("the certificate is for the cluster " + others);
      }
    }
  }
}
