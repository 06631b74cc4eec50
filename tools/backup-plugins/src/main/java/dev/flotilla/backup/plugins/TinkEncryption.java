package dev.flotilla.backup.plugins;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.crypto.tink.StreamingAead;
import com.google.crypto.tink.prf.PrfSet;
import dev.flotilla.backup.format.Encryption;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.GeneralSecurityException;
import java.util.Arrays;

/** Encrypts backup objects with Tink's streaming AEAD, using the object name as associated data. */
final class TinkEncryption implements Encryption {
  private static final int HASH_BYTES = 32;

  // The ciphertext layout of AES256_GCM_HKDF_4KB. The header counts towards the first segment.
  private static final int HEADER_BYTES = 40;
  private static final int SEGMENT_BYTES = 4096;
  private static final int TAG_BYTES = 16;

  private final StreamingAead aead;

  /** The keyed hash that keeps content-addressed object names from revealing their content. */
  private final PrfSet namePrf;

  TinkEncryption(StreamingAead aead, PrfSet namePrf) {
    this.aead = aead;
    this.namePrf = namePrf;
  }

  @Override
  public byte[] encrypt(String name, byte[] content) throws GeneralSecurityException {
    ByteArrayOutputStream bytes =
        new ByteArrayOutputStream(content.length + content.length / 200 + 128);
    try (OutputStream out = aead.newEncryptingStream(bytes, name.getBytes(UTF_8))) {
      out.write(content);
    } catch (IOException e) {
      throw new GeneralSecurityException(e);
    }
    return bytes.toByteArray();
  }

  @Override
  public byte[] decrypt(String name, byte[] bytes, int offset, int length)
      throws GeneralSecurityException {
    byte[] content = new byte[length];
    try (InputStream in =
        aead.newDecryptingStream(
            new ByteArrayInputStream(bytes, offset, length), name.getBytes(UTF_8))) {
      // The content is shorter than its ciphertext, so this reads and checks the last segment too.
      int size = in.readNBytes(content, 0, length);
      if (size == length) {
        throw new GeneralSecurityException("no ciphertext");
      }
      return Arrays.copyOf(content, size);
    } catch (IOException e) {
      throw new GeneralSecurityException(e);
    }
  }

  @Override
  public long encryptedSize(long contentBytes) {
    long bytes = HEADER_BYTES + contentBytes;
    return bytes + TAG_BYTES * Math.ceilDiv(bytes, SEGMENT_BYTES - TAG_BYTES);
  }

  @Override
  public byte[] keyedHash(byte[] sha256) {
    try {
      return namePrf.computePrimary(sha256, HASH_BYTES);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("HMAC-SHA256 takes any input", e);
    }
  }
}
