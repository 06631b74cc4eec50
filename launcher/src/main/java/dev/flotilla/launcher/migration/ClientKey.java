package dev.flotilla.launcher.migration;

import dev.flotilla.common.text.TextFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.security.PrivateKey;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/**
 * Reads a client's private key from a PEM file. Besides PKCS #8, accepts PKCS #1 and SEC 1, the
 * formats that kubeadm and cfssl write for etcd.
 */
final class ClientKey {
  private ClientKey() {}

  static PrivateKey read(Path file) throws IOException {
    JcaPEMKeyConverter converter =
        new JcaPEMKeyConverter().setAlgorithmMapping(X9ObjectIdentifiers.id_ecPublicKey, "EC");
    try (PEMParser pem = new PEMParser(new StringReader(TextFile.read(file)))) {
      for (Object block = pem.readObject(); block != null; block = pem.readObject()) {
        if (block instanceof PEMKeyPair pair) {
          return converter.getPrivateKey(pair.getPrivateKeyInfo());
        }
        if (block instanceof PrivateKeyInfo key) {
          return converter.getPrivateKey(key);
        }
      }
    } catch (IOException e) {
      throw new IOException(file + ": " + TextFile.describeFailure(e), e);
    }
    throw new IOException(file + ": expected a key in PEM without a password");
  }
}
