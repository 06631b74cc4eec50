package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.access.v1.User;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Stateless session tokens for password logins, signed with a per-process key. A token is valid for
 * one hour and only at this balancer; clients log in again automatically.
 */
final class Sessions {
  static final String PREFIX = "session.";
  private static final String ALGORITHM = "HmacSHA256";
  private static final long TTL_MILLIS = Duration.ofHours(1).toMillis();
  private static final int KEY_BYTES = 32;

  private final SecretKeySpec key;
  private final LongSupplier clockMillis;

  /**
   * @param random must be secure
   */
  Sessions(RandomGenerator random, LongSupplier clockMillis) {
    byte[] bytes = new byte[KEY_BYTES];
    random.nextBytes(bytes);
    this.key = new SecretKeySpec(bytes, ALGORITHM);
    this.clockMillis = clockMillis;
  }

  String begin(User user) {
    String name = encode(user.getName().getBytes(StandardCharsets.UTF_8));
    return signed(name + "." + (clockMillis.getAsLong() + TTL_MILLIS), user);
  }

  /** The session's user; empty when the token is invalid or expired, or the password changed. */
  Optional<Principal> identify(AccessRules rules, String token) {
    String[] parts = token.substring(PREFIX.length()).split("\\.", -1);
    if (parts.length != 3 || !parts[1].matches("[0-9]{1,18}")) {
      return Optional.empty();
    }
    String name;
    try {
      name = new String(Base64.getUrlDecoder().decode(parts[0]), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // invalid base64
    }
    return rules
        .user(name)
        .filter(user -> isEqual(signed(parts[0] + "." + parts[1], user), token))
        .filter(_ -> clockMillis.getAsLong() < Long.parseLong(parts[1]))
        .map(user -> new Principal(name, Set.of(), user.getPassword().getHash()));
  }

  private static boolean isEqual(String one, String other) {
    return MessageDigest.isEqual(
        one.getBytes(StandardCharsets.UTF_8), other.getBytes(StandardCharsets.UTF_8));
  }

  private String signed(String content, User user) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(key);
      mac.update(content.getBytes(StandardCharsets.UTF_8));
      ByteString password = user.getPassword().getHash();
      mac.update(password.asReadOnlyByteBuffer());
      return PREFIX + content + "." + encode(mac.doFinal());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
    }
  }

  private static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
