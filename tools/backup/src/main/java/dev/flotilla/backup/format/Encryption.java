package dev.flotilla.backup.format;

import java.security.GeneralSecurityException;

/** Encrypts backup objects with an operator's key. Implementations are thread-safe. */
public interface Encryption {
  /** Encrypts an object. The result can be decrypted only under the same object name. */
  byte[] encrypt(String name, byte[] content) throws GeneralSecurityException;

  /** Fails if no key matches, or the ciphertext was modified. */
  byte[] decrypt(String name, byte[] bytes, int offset, int length) throws GeneralSecurityException;

  /** Returns the size of the ciphertext that {@link #encrypt} produces. */
  long encryptedSize(long contentBytes);

  /** Returns a keyed hash of a digest, so that object names reveal nothing about the content. */
  byte[] keyedHash(byte[] sha256);
}
