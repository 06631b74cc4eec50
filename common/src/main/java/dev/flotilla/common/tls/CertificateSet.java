package dev.flotilla.common.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CRL;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The loaded content of {@link CertificateFiles}, checked for consistency because the files are not
 * replaced atomically.
 */
record CertificateSet(
    List<X509Certificate> authorities,
    List<X509Certificate> chain,
    PrivateKey key,
    List<X509CRL> revoked) {

  /** Reads and checks the files. A failure's message names the file and the problem. */
  static CertificateSet read(CertificateFiles files) throws IOException {
    List<X509Certificate> authorities = Pem.certificates(files.authorities());
    List<X509Certificate> chain = Pem.certificates(files.certificate());
    PrivateKey key = Pem.key(files.key());
    if (!keyMatches(key, chain.getFirst())) {
      throw new IOException(files.key() + " is not the key of " + files.certificate());
    }
    return new CertificateSet(authorities, chain, key, revoked(files.revoked(), authorities));
  }

  /**
   * Returns this set with only the restrictions of files that cannot be used as a whole: without
   * the authorities that they no longer have, and with their intact revocation lists.
   */
  CertificateSet restrictedBy(CertificateFiles files) {
    Set<X509CRL> lists = new LinkedHashSet<>(revoked);
    for (Object part : Pem.intactParts(files.revoked())) {
      if (part instanceof X509CRL list
          && authorities.stream().anyMatch(authority -> hasSigned(authority, list))) {
        lists.add(list);
      }
    }
    Predicate<X509Certificate> isTrusted =
        Files.isReadable(files.authorities())
            ? Pem.intactParts(files.authorities())::contains
            : this::hasIssuedOwnCertificate;
    return new CertificateSet(
        authorities.stream().filter(isTrusted).toList(), chain, key, List.copyOf(lists));
  }

  /**
   * An authority is withdrawn only after its certificates have been replaced, so this one is not.
   */
  private boolean hasIssuedOwnCertificate(X509Certificate authority) {
    try {
      chain.getLast().verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return chain.contains(authority);
    }
  }

  /** Returns this set with the revocation lists of another. */
  CertificateSet withListsOf(CertificateSet other) {
    return new CertificateSet(authorities, chain, key, other.revoked);
  }

  private static boolean keyMatches(PrivateKey key, X509Certificate certificate) {
    byte[] text = "flotilla".getBytes(StandardCharsets.US_ASCII);
    String algorithm = key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      signature.update(text);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(text);
      return signature.verify(signed);
    } catch (GeneralSecurityException e) {
      return false; // different key types
    }
  }

  private static List<X509CRL> revoked(Path file, List<X509Certificate> authorities)
      throws IOException {
    if (Files.notExists(file)) {
      return List.of();
    }
    List<X509CRL> found = Pem.revocationLists(file);
    if (found.isEmpty()) {
      // A full disk may have truncated the file, which must not make revoked certificates valid.
      throw new IOException(file + ": expected revocation lists in PEM, found none");
    }
    // Revocation lists from authorities that are no longer trusted are ignored.
    List<X509CRL> lists = found.stream().filter(list -> isIssuedByAny(authorities, list)).toList();
    for (X509CRL list : lists) {
      if (authorities.stream().noneMatch(authority -> hasSigned(authority, list))) {
        throw new IOException(file + ": a list has a wrong signature");
      }
    }
    return lists;
  }

  private static boolean isIssuedByAny(List<X509Certificate> authorities, X509CRL list) {
    return authorities.stream()
        .anyMatch(
            authority -> authority.getSubjectX500Principal().equals(list.getIssuerX500Principal()));
  }

  private static boolean hasSigned(X509Certificate authority, X509CRL list) {
    try {
      list.verify(authority.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  /** Returns whether a certification path leads from a peer's certificate to an authority. */
  boolean trusts(List<X509Certificate> peerChain) {
    X509CertSelector target = new X509CertSelector();
    target.setCertificate(peerChain.getFirst());
    Set<TrustAnchor> anchors =
        authorities.stream().map(each -> new TrustAnchor(each, null)).collect(Collectors.toSet());
    try {
      PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
      parameters.setRevocationEnabled(false);
      parameters.addCertStore(
          CertStore.getInstance("Collection", new CollectionCertStoreParameters(peerChain)));
      CertPathBuilder.getInstance("PKIX").build(parameters);
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }

  boolean isRevoked(X509Certificate certificate) {
    return revoked.stream().anyMatch(list -> list.isRevoked(certificate));
  }

  /** Compares the content. Keys go by their encoding, as {@link PrivateKey} defines no equals. */
  boolean sameAs(CertificateSet other) {
    return authorities.equals(other.authorities)
        && chain.equals(other.chain)
        && Arrays.equals(key.getEncoded(), other.key.getEncoded())
        && revoked.equals(other.revoked);
  }
}
