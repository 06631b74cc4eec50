package dev.flotilla.balancer.access;

import dev.flotilla.proto.access.v1.User;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Issues and verifies stateless session tokens for password logins. A token is signed (HMAC) with
 * the stored hash of its user's password, which every balancer knows and no client does. A token is
 * therefore valid at every etcd port, for one hour or until the password changes; clients then log
 * in again automatically.
 */
final class SessionTokens {
  static final String PREFIX = "session.";
  private static final String ALGORITHM = "HmacSHA256";
  private static final long TTL_MILLIS = Duration.ofHours(1).toMillis();

  private final LongSupplier clockMillis;

  SessionTokens(LongSupplier clockMillis) {
    this.clockMillis = clockMillis;
  }

  String issue(User user) {
    String name = encode(user.getName().getBytes(StandardCharsets.UTF_8));
    return sign(name + "." + (clockMillis.getAsLong() + TTL_MILLIS), user);
  }

  /**
   * Returns the token's user, or empty if the token is invalid or expired, or the password has
   * changed. The principal lists no roles, so the user's stored roles apply.
   */
  Optional<Principal> identify(AccessRules rules, String token) {
    String[] parts = token.substring(PREFIX.length()).split("\\.", -1);
    if (parts.length != 3 || !parts[1].matches("[0-9]{1,18}")) {
      return Optional.empty();
    }
    String name;
    try {
      name = new String(Base64.getUrlDecoder().decode(parts[0]), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // The user name is not valid Base64.
    }
    long expiryMillis = Long.parseLong(parts[1]);
    return rules
        .user(name)
        .filter(user -> !user.getPassword().getHash().isEmpty())
        .filter(user -> constantTimeEquals(sign(parts[0] + "." + parts[1], user), token))
        .map(user ->
            new Principal(
                name,
                Set.of(),
                user.getPassword().getHash(),
                () -> clockMillis.getAsLong() < expiryMillis))
        .filter(Principal::isValid);
  }

  private static boolean constantTimeEquals(String one, String other) {
    return MessageDigest.isEqual(
        one.getBytes(StandardCharsets.UTF_8), other.getBytes(StandardCharsets.UTF_8));
  }

  private String sign(String content, User user) {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(new SecretKeySpec(user.getPassword().getHash().toByteArray(), ALGORITHM));
      mac.update(content.getBytes(StandardCharsets.UTF_8));

      return PREFIX + content + "." + encode(mac.doFinal());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has " + ALGORITHM, e);
    }
  }

  private static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
