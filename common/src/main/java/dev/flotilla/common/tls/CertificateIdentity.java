package dev.flotilla.common.tls;

import java.net.URI;
import java.security.cert.Certificate;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The identity of a certificate's holder, encoded as a URI of the form {@code
 * flotilla://CLUSTER/ROLE/NAME} among its subject alternative names.
 *
 * @param name the holder's name, which for a node is its id
 */
public record CertificateIdentity(String cluster, Role role, String name) {

  /** The kind of certificate holder. Each server defines the permissions of each role. */
  public enum Role {
    NODE,
    BALANCER,
    /** An operator. */
    ADMIN,
    /** A trusted program that calls nodes without a balancer, and may read and write every key. */
    CLIENT,
    /** Reads status and metrics. */
    MONITOR,
    /** The process that takes backups, which reads all checkpoints and logs, and writes no key. */
    BACKUP,
    /** Calls balancers only, which check the user's permissions. */
    USER;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final Pattern URI_PATTERN =
      Pattern.compile("flotilla://([A-Za-z0-9._-]{1,63})/([a-z]{1,16})/([A-Za-z0-9._@-]{1,128})");

  /** The type of a URI among subject alternative names (RFC 5280, 4.2.1.6). */
  private static final int URI_TYPE = 6;

  public CertificateIdentity {
    if (!URI_PATTERN.matcher("flotilla://" + cluster + "/" + role + "/" + name).matches()) {
      throw new IllegalArgumentException(
          "expected letters, digits, dots and dashes: " + cluster + ", " + name);
    }
  }

  public static CertificateIdentity node(String cluster, int id) {
    return new CertificateIdentity(cluster, Role.NODE, Integer.toString(id));
  }

  /** Parses an identity URI, or returns empty if it is malformed or has an unknown role. */
  public static Optional<CertificateIdentity> parse(String uri) {
    Matcher parts = URI_PATTERN.matcher(uri);
    return parts.matches()
        ? Arrays.stream(Role.values())
            .filter(role -> role.toString().equals(parts.group(2)))
            .findFirst()
            .map(role -> new CertificateIdentity(parts.group(1), role, parts.group(3)))
        : Optional.empty();
  }

  /** Returns a certificate's identities. One that several nodes share has an identity for each. */
  public static List<CertificateIdentity> of(X509Certificate certificate) {
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      return names == null
          ? List.of()
          : names.stream()
              .filter(name -> name.get(0).equals(URI_TYPE))
              .flatMap(name -> parse(String.valueOf(name.get(1))).stream())
              .toList();
    } catch (CertificateParsingException e) {
      return List.of();
    }
  }

  /**
   * Returns the identities of a connection's peer, or none if it sent no certificate or one without
   * an identity. The session is null if the connection is not encrypted.
   */
  public static List<CertificateIdentity> of(@Nullable SSLSession session) {
    return certificate(session).map(CertificateIdentity::of).orElse(List.of());
  }

  static Optional<X509Certificate> certificate(@Nullable SSLSession session) {
    if (session == null) {
      return Optional.empty();
    }
    try {
      Certificate[] chain = session.getPeerCertificates();
      return chain.length > 0 && chain[0] instanceof X509Certificate leaf
          ? Optional.of(leaf)
          : Optional.empty();
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty();
    }
  }

  public URI uri() {
    return URI.create(toString());
  }

  @Override
  public String toString() {
    return "flotilla://" + cluster + "/" + role + "/" + name;
  }
}
