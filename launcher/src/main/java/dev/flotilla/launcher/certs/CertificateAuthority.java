package dev.flotilla.launcher.certs;

import dev.flotilla.common.tls.CertificateIdentity;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.Set;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CRLConverter;
import org.bouncycastle.cert.jcajce.JcaX509CRLHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** Signs certificates and revocation lists (CRLs). All keys are ECDSA on P-256. */
record CertificateAuthority(X509Certificate certificate, PrivateKey key) {
  private static final Duration LIFETIME = Duration.ofDays(3_650);

  /** Certificates are backdated by this much, because other clocks may be behind. */
  private static final Duration CLOCK_SKEW = Duration.ofHours(1);

  private static final String SIGNATURE_ALGORITHM = "SHA256withECDSA";
  private static final SecureRandom RANDOM = new SecureRandom();

  record IssuedCertificate(X509Certificate certificate, PrivateKey key) {}

  static CertificateAuthority create(String cluster, Instant now) {
    KeyPair pair = generateKeyPair();
    BigInteger serial = randomSerial();
    // Each CA gets a unique name, so a certificate's issuer identifies the CA.
    X500Name name =
        new X500NameBuilder(BCStyle.INSTANCE)
            .addRDN(BCStyle.O, cluster)
            .addRDN(BCStyle.CN, "Flotilla CA " + serial.toString(16).substring(0, 8))
            .build();
    try {
      JcaX509v3CertificateBuilder builder =
          new JcaX509v3CertificateBuilder(
              name,
              serial,
              Date.from(now.minus(CLOCK_SKEW)),
              Date.from(now.plus(LIFETIME)),
              name,
              pair.getPublic());
      builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(0));
      builder.addExtension(
          Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
      builder.addExtension(
          Extension.subjectKeyIdentifier,
          false,
          new JcaX509ExtensionUtils().createSubjectKeyIdentifier(pair.getPublic()));
      return new CertificateAuthority(sign(builder, pair.getPrivate()), pair.getPrivate());
    } catch (GeneralSecurityException | OperatorCreationException | IOException e) {
      throw new IllegalStateException("cannot create the certificate", e);
    }
  }

  /**
   * Issues a certificate with a new key pair, which expires no later than the CA's certificate.
   *
   * @param addresses the server's host names and IP addresses; empty for a client certificate
   */
  IssuedCertificate issue(
      CertificateIdentity identity, Collection<String> addresses, Duration lifetime, Instant now) {
    KeyPair pair = generateKeyPair();
    Instant expiry = now.plus(lifetime);
    Instant caExpiry = certificate.getNotAfter().toInstant();
    try {
      JcaX509v3CertificateBuilder builder =
          new JcaX509v3CertificateBuilder(
              X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded()),
              randomSerial(),
              Date.from(now.minus(CLOCK_SKEW)),
              Date.from(expiry.isAfter(caExpiry) ? caExpiry : expiry),
              new X500NameBuilder(BCStyle.INSTANCE)
                  .addRDN(BCStyle.O, identity.cluster())
                  .addRDN(BCStyle.OU, identity.role().toString())
                  .addRDN(BCStyle.CN, identity.name())
                  .build(),
              pair.getPublic());
      builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
      builder.addExtension(
          Extension.extendedKeyUsage,
          false,
          new ExtendedKeyUsage(
              addresses.isEmpty()
                  ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
                  : new KeyPurposeId[] {
                    KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                  }));
      builder.addExtension(
          Extension.authorityKeyIdentifier,
          false,
          new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(certificate));
      builder.addExtension(
          Extension.subjectAlternativeName, false, subjectAltNames(identity, addresses));
      return new IssuedCertificate(sign(builder, key), pair.getPrivate());
    } catch (GeneralSecurityException | OperatorCreationException | IOException e) {
      throw new IllegalStateException("cannot create the certificate", e);
    }
  }

  private static GeneralNames subjectAltNames(
      CertificateIdentity identity, Collection<String> addresses) {
    Set<GeneralName> names = new LinkedHashSet<>();
    names.add(new GeneralName(GeneralName.uniformResourceIdentifier, identity.toString()));
    for (String address : addresses) {
      int type = isIp(address) ? GeneralName.iPAddress : GeneralName.dNSName;
      names.add(new GeneralName(type, canonical(address)));
    }
    return new GeneralNames(names.toArray(GeneralName[]::new));
  }

  private static boolean isIp(String address) {
    return NetUtil.isValidIpV4Address(address) || NetUtil.isValidIpV6Address(address);
  }

  /** Normalises IP addresses, so that different spellings do not produce duplicates. */
  static String canonical(String address) {
    return isIp(address) ? InetAddress.ofLiteral(address).getHostAddress() : address;
  }

  /** Returns a new CRL with the given certificates added to the previous CRL, if any. */
  X509CRL revoke(Collection<X509Certificate> revoked, @Nullable X509CRL previous, Instant now) {
    try {
      X509v2CRLBuilder builder =
          new JcaX509v2CRLBuilder(certificate.getSubjectX500Principal(), Date.from(now));
      if (previous != null) {
        builder.addCRL(new JcaX509CRLHolder(previous));
      }
      revoked.forEach(certificate ->
          builder.addCRLEntry(
              certificate.getSerialNumber(), Date.from(now), CRLReason.unspecified));
      return new JcaX509CRLConverter().getCRL(builder.build(signer(key)));
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IllegalStateException("cannot create the revocation list", e);
    }
  }

  private static X509Certificate sign(JcaX509v3CertificateBuilder builder, PrivateKey key)
      throws GeneralSecurityException, OperatorCreationException {
    return new JcaX509CertificateConverter().getCertificate(builder.build(signer(key)));
  }

  private static ContentSigner signer(PrivateKey key) throws OperatorCreationException {
    return new JcaContentSignerBuilder(SIGNATURE_ALGORITHM).build(key);
  }

  private static KeyPair generateKeyPair() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no P-256", e);
    }
  }

  /** Returns a random positive serial number of 16 bytes; RFC 5280 allows 20. */
  private static BigInteger randomSerial() {
    return new BigInteger(126, RANDOM).setBit(126);
  }
}
