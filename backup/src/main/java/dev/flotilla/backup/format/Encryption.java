package dev.flotilla.backup.format;

import java.security.GeneralSecurityException;

/** Encrypts objects with an operator's key. Several threads may call it at once. */
public interface Encryption {
  /** The result can be decrypted only under the same object name. */
  byte[] encrypt(String name, byte[] content) throws GeneralSecurityException;

  /**
   * @throws GeneralSecurityException when no key fits, or the bytes were changed
   */
  byte[] decrypt(String name, byte[] bytes, int offset, int length) throws GeneralSecurityException;

  /** The size of what {@link #encrypt} returns. */
  long encryptedSize(long contentBytes);

  /** A keyed hash of a content's hash, so that names do not tell what the objects hold. */
  byte[] keyedHash(byte[] sha256);
}
