package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.access.v1.PasswordHash;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.random.RandomGenerator;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** Hashes passwords with PBKDF2, in about 50 ms of CPU time each to slow brute-force attacks. */
public final class Passwords {
  /** Low enough for a busy machine to meet the 2 s timeout of etcd clients. */
  private static final int ITERATIONS = 50_000;

  private static final int SALT_BYTES = 16;
  private static final int HASH_BITS = 512;

  private Passwords() {}

  /** Hashes a password with a salt from {@code random}, which must be cryptographically secure. */
  public static PasswordHash hash(String password, RandomGenerator random) {
    byte[] salt = new byte[SALT_BYTES];
    random.nextBytes(salt);
    return PasswordHash.newBuilder()
        .setSalt(ByteString.copyFrom(salt))
        .setIterations(ITERATIONS)
        .setHash(ByteString.copyFrom(derive(password, salt, ITERATIONS)))
        .build();
  }

  /**
   * Checks a password. Takes the same time without a stored hash (the protobuf default instance),
   * so that timing does not reveal which users exist.
   */
  static boolean matches(String password, PasswordHash stored) {
    boolean exists = stored.getIterations() > 0;
    byte[] salt = exists ? stored.getSalt().toByteArray() : new byte[SALT_BYTES];
    byte[] actual = derive(password, salt, exists ? stored.getIterations() : ITERATIONS);
    return MessageDigest.isEqual(actual, stored.getHash().toByteArray());
  }

  private static byte[] derive(String password, byte[] salt, int iterations) {
    PBEKeySpec spec = new PBEKeySpec(password.toCharArray(), salt, iterations, HASH_BITS);
    try {
      return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512").generateSecret(spec).getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has PBKDF2", e);
    } finally {
      spec.clearPassword();
    }
  }
}
