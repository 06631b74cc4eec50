package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.random.RandomGenerator;

/**
 * Generates and hashes users' bearer tokens. Only the hashes are stored. One round of SHA-256 is
 * enough, because a token has 256 random bits and cannot be brute-forced.
 */
public final class Tokens {
  private static final String PREFIX = "flotilla_";
  private static final int RANDOM_BYTES = 32;

  private Tokens() {}

  /** Generates a token from {@code random}, which must be cryptographically secure. */
  public static String create(RandomGenerator random) {
    byte[] bytes = new byte[RANDOM_BYTES];
    random.nextBytes(bytes);
    return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  public static ByteString hash(String token) {
    try {
      return UnsafeByteOperations.unsafeWrap(
          MessageDigest.getInstance("SHA-256").digest(token.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
  }
}
