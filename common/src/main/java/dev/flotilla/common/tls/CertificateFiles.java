package dev.flotilla.common.tls;

import java.nio.file.Path;

/**
 * The paths of the PEM files that one process uses for TLS.
 *
 * @param authorities the certificate authorities to trust, of which a CA rotation has two
 * @param certificate this process's certificate, followed by any intermediate certificates
 * @param key the certificate's private key, as unencrypted PKCS #8
 * @param revoked the revocation lists, signed by the authorities. The file may be missing
 */
public record CertificateFiles(Path authorities, Path certificate, Path key, Path revoked) {}
