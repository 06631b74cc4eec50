package dev.flotilla.common.tls;

import dev.flotilla.common.text.Comments;
import dev.flotilla.common.text.TextEncoding;
import dev.flotilla.common.text.TextFile;
import io.grpc.util.CertificateUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Reads PEM files. An {@link IOException} names the file and what is wrong with it. */
public final class Pem {
  private static final Pattern BLOCK =
      Pattern.compile("-----BEGIN (CERTIFICATE|X509 CRL)-----[^-]*+-----END \\1-----");

  private Pem() {}

  /** Returns the certificates in the file, which must contain at least one. */
  public static List<X509Certificate> certificates(Path file) throws IOException {
    try {
      List<X509Certificate> found = List.of(CertificateUtils.getX509Certificates(read(file)));
      if (!found.isEmpty()) {
        return found;
      }
    } catch (GeneralSecurityException e) {
      throw new IOException(file + ": expected certificates in PEM: " + e.getMessage(), e);
    }
    throw new IOException(file + ": expected certificates in PEM, found none");
  }

  /** Returns a TLS context for a client without a certificate, trusting the file's authorities. */
  public static SSLContext clientContext(Path file) throws IOException {
    try {
      KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
      authorities.load(null, null);
      for (X509Certificate certificate : certificates(file)) {
        authorities.setCertificateEntry(Integer.toString(authorities.size()), certificate);
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(authorities);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }

  public static PrivateKey key(Path file) throws IOException {
    try {
      return CertificateUtils.getPrivateKey(read(file));
    } catch (GeneralSecurityException | RuntimeException e) {
      throw new IOException(
          file + ": expected a key in PEM, as PKCS #8 without a password (BEGIN PRIVATE KEY)", e);
    }
  }

  public static List<X509CRL> revocationLists(Path file) throws IOException {
    try {
      return CertificateFactory.getInstance("X.509").generateCRLs(read(file)).stream()
          .map(X509CRL.class::cast)
          .toList();
    } catch (GeneralSecurityException e) {
      throw new IOException(file + ": expected revocation lists in PEM: " + e.getMessage(), e);
    }
  }

  /** Returns each certificate and revocation list of a damaged file that can still be read. */
  static Set<Object> intactParts(Path file) {
    String text;
    try {
      text = new String(read(file).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      return Set.of();
    }
    Set<Object> parts = new LinkedHashSet<>();
    for (Matcher block = BLOCK.matcher(String.join("\n", Comments.remainingLines(text)));
        block.find(); ) {
      var in = new ByteArrayInputStream(block.group().getBytes(StandardCharsets.US_ASCII));
      try {
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        parts.add(
            block.group(1).equals("CERTIFICATE")
                ? factory.generateCertificate(in)
                : factory.generateCRL(in));
      } catch (GeneralSecurityException e) {
        // This is the damaged part, which the strict methods report.
      }
    }
    return parts;
  }

  /** Returns whether reading was denied, in which case replacing the content would not help. */
  public static boolean isAccessDenied(IOException failure) {
    return failure.getCause() instanceof AccessDeniedException;
  }

  private static ByteArrayInputStream read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return new ByteArrayInputStream(TextEncoding.toUtf8(in.readAllBytes()));
    } catch (IOException e) {
      throw new IOException(file + ": " + TextFile.describeFailure(e), e);
    }
  }
}
