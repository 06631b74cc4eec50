package dev.flotilla.launcher.certs;

import dev.flotilla.common.tls.CertificateIdentity;
import dev.flotilla.common.tls.Pem;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.raft.env.AtomicFile;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.node.PrivateDirectory;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's certificate directory: {@code ca.crt} (the trusted CAs, the signing CA first), {@code
 * ca.key}, {@code ca.crl}, and {@code NAME.crt} and {@code NAME.key} for each holder (a process or
 * person with a certificate). Files are replaced atomically, because running processes reload them.
 */
public final class CertificateDirectory {
  public static final String CA = "ca";

  private static final String CERTIFICATE_SUFFIX = ".crt";
  private static final String KEY_SUFFIX = ".key";
  private static final String CRL_SUFFIX = ".crl";

  /** The file that keeps replaced certificates until they expire, so that they can be revoked. */
  private static final String REPLACED_FILE = "replaced.pem";

  private static final Duration RENEWAL_WINDOW = Duration.ofDays(30);

  /** The types of subject alternative names that are host names and IP addresses. */
  private static final Set<Integer> ADDRESS_TYPES =
      Set.of(GeneralName.dNSName, GeneralName.iPAddress);

  private final Path directory;

  public CertificateDirectory(Path directory) {
    this.directory = directory;
  }

  public Path path() {
    return directory;
  }

  /** Returns true also if the directory cannot be entered, so that the next read says why. */
  public boolean hasAuthority() {
    return exists(CA) || (Files.isDirectory(directory) && !Files.isExecutable(directory));
  }

  /** Fails on a machine that has only copies of the certificates. */
  public void requireAuthorityKey() {
    if (Files.notExists(directory.resolve(CA + KEY_SUFFIX))) {
      throw CommandFailure.failed(
          "There is no ca.key in " + directory + ".",
          "Run this command on the machine where the certificates were created.");
    }
  }

  private boolean exists(String name) {
    return Files.exists(directory.resolve(name + CERTIFICATE_SUFFIX));
  }

  public X509Certificate certificate(String name) throws IOException {
    return Pem.certificates(directory.resolve(name + CERTIFICATE_SUFFIX)).getFirst();
  }

  private static boolean isExpired(X509Certificate certificate, Instant at) {
    return certificate.getNotAfter().toInstant().isBefore(at);
  }

  /** Creates missing certificates for a {@code flotilla up} cluster. Does nothing without TLS. */
  public static void createLocal(ClusterConfig config, Supplier<List<CertificateNames>> holders)
      throws IOException {
    ClusterConfig.Tls tls = config.security().tls();
    if (tls != null) {
      new CertificateDirectory(tls.directory())
          .createMissing(config, holders.get(), List.of(), Duration.ofDays(365), Instant.now());
    }
  }

  /**
   * Issues the certificates that are missing or expire within a month. Creates the CA if needed.
   *
   * @param addresses additional addresses for each certificate
   * @return the names of the new files, without extension
   */
  public List<String> createMissing(
      ClusterConfig config,
      List<CertificateNames> holders,
      Collection<String> addresses,
      Duration lifetime,
      Instant now)
      throws IOException {
    if (!hasAuthority()) {
      createAuthority(config.clusterId(), now);
    }
    List<String> created = new ArrayList<>();
    for (CertificateNames holder : holders) {
      if (!exists(holder.file())
          || isExpired(certificate(holder.file()), now.plus(RENEWAL_WINDOW))) {
        Set<String> all = new LinkedHashSet<>(holder.addresses());
        all.addAll(addresses);
        issue(holder.file(), holder.identity(), all, lifetime, now);
        created.add(holder.file());
      }
    }
    return created;
  }

  /** Creates a new signing CA. Earlier ones stay trusted until they are explicitly distrusted. */
  public void createAuthority(String cluster, Instant now) throws IOException {
    PrivateDirectory.create(directory);
    CertificateAuthority authority = CertificateAuthority.create(cluster, now);
    List<X509Certificate> trusted = new ArrayList<>(List.of(authority.certificate()));
    if (hasAuthority()) {
      trusted.addAll(authorities());
    }
    writeKey(CA, authority.key());
    write(CA + CERTIFICATE_SUFFIX, trusted, /* secret= */ false);
  }

  /** Returns the certificates of the trusted CAs, with the signing CA first. */
  public List<X509Certificate> authorities() throws IOException {
    return Pem.certificates(directory.resolve(CA + CERTIFICATE_SUFFIX));
  }

  public void distrustEarlierAuthorities() throws IOException {
    write(CA + CERTIFICATE_SUFFIX, authorities().subList(0, 1), /* secret= */ false);
  }

  /** Loads the signing CA. Fails without a valid CA key, which nodes' machines normally lack. */
  private CertificateAuthority authority() throws IOException {
    requireAuthorityKey();
    return new CertificateAuthority(
        authorities().getFirst(), Pem.key(directory.resolve(CA + KEY_SUFFIX)));
  }

  /** Issues a certificate with a new key, replacing existing files of this name. */
  public void issue(
      String name,
      CertificateIdentity identity,
      Collection<String> addresses,
      Duration lifetime,
      Instant now)
      throws IOException {
    CertificateAuthority.IssuedCertificate created =
        authority().issue(identity, addresses, lifetime, now);
    if (exists(name)) {
      List<X509Certificate> replaced = new ArrayList<>(replacedCertificates());
      replaced.add(certificate(name));
      replaced.removeIf(old -> isExpired(old, now));
      write(REPLACED_FILE, replaced, /* secret= */ false);
    }
    writeKey(name, created.key());
    write(name + CERTIFICATE_SUFFIX, List.of(created.certificate()), /* secret= */ false);
  }

  /** Returns the holders' certificates by file name, without extension. */
  public Map<String, X509Certificate> issuedCertificates() throws IOException {
    Map<String, X509Certificate> found = new TreeMap<>();
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(directory, "*" + CERTIFICATE_SUFFIX)) {
      for (Path file : files) {
        String name = String.valueOf(file.getFileName());
        name = name.substring(0, name.length() - CERTIFICATE_SUFFIX.length());
        // macOS adds "._" metadata files when it copies a directory.
        if (!name.equals(CA) && !name.startsWith("._")) {
          found.put(name, Pem.certificates(file).getFirst());
        }
      }
    }
    return found;
  }

  /** Returns the required addresses that are not present, ignoring case and IP notation. */
  public static List<String> missingAddresses(
      Collection<String> required, Collection<String> present) {
    Set<String> known = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    present.forEach(address -> known.add(CertificateAuthority.canonical(address)));
    return required.stream()
        .filter(address -> !known.contains(CertificateAuthority.canonical(address)))
        .toList();
  }

  /** Returns whether the holder's certificate has its identity and addresses, and is unrevoked. */
  public boolean isUsable(CertificateNames holder) throws IOException {
    X509Certificate certificate = certificate(holder.file());
    return !isRevoked(certificate)
        && CertificateIdentity.of(certificate).contains(holder.identity())
        && missingAddresses(holder.addresses(), addresses(certificate)).isEmpty();
  }

  /** Returns the host names and IP addresses that a certificate is valid for. */
  public static Set<String> addresses(X509Certificate certificate) {
    Set<String> addresses = new LinkedHashSet<>();
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        if (name.get(0) instanceof Integer type && ADDRESS_TYPES.contains(type)) {
          addresses.add(String.valueOf(name.get(1)));
        }
      }
    } catch (CertificateParsingException e) {
      throw CommandFailure.failed("A certificate cannot be read: " + e.getMessage(), "");
    }
    return addresses;
  }

  private List<X509Certificate> replacedCertificates() throws IOException {
    Path file = directory.resolve(REPLACED_FILE);
    return Files.exists(file) && Files.size(file) > 0 ? Pem.certificates(file) : List.of();
  }

  /** Adds the holder's current and replaced certificates to the CRL. */
  public void revoke(String name, Instant now) throws IOException {
    X509Certificate certificate = certificate(name);
    CertificateAuthority authority = authority();
    X500Principal issuer = authority.certificate().getSubjectX500Principal();
    if (!issuer.equals(certificate.getIssuerX500Principal())) {
      throw new IOException(
          "the certificate of " + name + " is of an earlier authority; stop trusting that one");
    }
    List<X509Certificate> all = new ArrayList<>(List.of(certificate));
    predecessors(name).stream()
        .filter(old -> old.getIssuerX500Principal().equals(issuer))
        .forEach(all::add);
    @Nullable X509CRL previous = null;
    List<X509CRL> lists = new ArrayList<>();
    for (X509CRL list : revocationLists()) {
      if (list.getIssuerX500Principal().equals(issuer)) {
        previous = list;
      } else {
        lists.add(list);
      }
    }
    lists.add(authority.revoke(all, previous, now));
    write(CA + CRL_SUFFIX, lists, /* secret= */ false);
  }

  /** Returns whether the holder has an unrevoked, replaced certificate from a trusted CA. */
  public boolean hasValidPredecessor(String name) throws IOException {
    List<X500Principal> trusted =
        authorities().stream().map(X509Certificate::getSubjectX500Principal).toList();
    for (X509Certificate old : predecessors(name)) {
      if (trusted.contains(old.getIssuerX500Principal()) && !isRevoked(old)) {
        return true;
      }
    }
    return false;
  }

  private List<X509Certificate> predecessors(String name) throws IOException {
    List<CertificateIdentity> holder = CertificateIdentity.of(certificate(name));
    return replacedCertificates().stream()
        .filter(old -> CertificateIdentity.of(old).equals(holder))
        .toList();
  }

  public boolean isRevoked(X509Certificate certificate) throws IOException {
    return revocationLists().stream().anyMatch(list -> list.isRevoked(certificate));
  }

  private List<X509CRL> revocationLists() throws IOException {
    Path file = directory.resolve(CA + CRL_SUFFIX);
    return Files.exists(file) ? Pem.revocationLists(file) : List.of();
  }

  private void writeKey(String name, PrivateKey key) throws IOException {
    write(name + KEY_SUFFIX, List.of(new JcaPKCS8Generator(key, null)), /* secret= */ true);
  }

  private void write(String name, List<?> objects, boolean secret) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter pem = new JcaPEMWriter(text)) {
      for (Object object : objects) {
        pem.writeObject(object);
      }
    }
    write(name, text.toString(), secret);
  }

  /** Creates or replaces a file atomically. Only its owner may read a secret file. */
  public void write(String name, String text, boolean secret) throws IOException {
    AtomicFile.write(
        directory.resolve(name), text, secret ? AtomicFile.PRIVATE : AtomicFile.PUBLIC);
  }
}
