package dev.flotilla.balancer.access;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.protobuf.ByteString;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import dev.flotilla.common.task.WarningLimit;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks JSON Web Tokens (RFC 7519) by the rules of RFC 8725. Thread-safe. */
public final class JwtVerifier {
  private static final Logger LOG = LoggerFactory.getLogger(JwtVerifier.class);

  /** The user name prefix that distinguishes the issuer's subjects from the cluster's own users. */
  private static final String USER_PREFIX = "jwt:";

  /** Ignored in tokens, because an unrelated group at the issuer may have the same name. */
  private static final Set<String> BUILT_IN_ROLES =
      Set.of(AccessRules.ROOT, AccessRules.CLIENT_ROLE, AccessRules.MONITOR_ROLE);

  /**
   * Matches the names of claims whose value is a space-separated list (RFC 8693, section 4.2).
   * Other claims are not split, because a group called "shop admin" must not grant the role admin.
   */
  private static final Pattern SCOPE_CLAIM = Pattern.compile("(.*[./])?(scope|scopes|scp)");

  /** How far the issuer's clock may be ahead. */
  private static final Duration CLOCK_SKEW = Duration.ofMinutes(1);

  private static final int MAX_TOKEN_CHARS = 16 << 10;
  private static final int MAX_CACHED_CHARS = 4 << 20;

  private final JwtOptions options;
  private final JwtKeys keys;
  private final InstantSource clock;
  private final WarningLimit warnings;

  /** Caches verified tokens, because a signature check costs as much as several requests. */
  private final Cache<String, Principal> verified =
      Caffeine.newBuilder()
          .maximumWeight(MAX_CACHED_CHARS)
          .<String, Principal>weigher((token, _) -> token.length())
          .build();

  public JwtVerifier(JwtOptions options, JwtKeys keys, InstantSource clock) {
    this.options = options;
    this.keys = keys;
    this.clock = clock;
    this.warnings = new WarningLimit(() -> Duration.ofMillis(clock.millis()).toNanos());
  }

  /**
   * Authenticates a token, and returns empty if it is invalid. The principal stays valid until the
   * token expires or its signing key is withdrawn.
   */
  Optional<Principal> identify(String token) {
    Principal cached = verified.getIfPresent(token);
    if (cached != null && cached.isValid()) {
      return Optional.of(cached);
    }
    try {
      Principal principal = verify(token);
      verified.put(token, principal);
      return Optional.of(principal);
    } catch (InvalidTokenException e) {
      if (warnings.isDue()) {
        LOG.warn("event=jwt-refused {}", e.getMessage());
      }
      return Optional.empty();
    }
  }

  /**
   * Refreshes the issuer's keys if the token is valid except for an unknown signing key. Returns
   * the future of the refresh, or null if {@link #identify} can decide immediately.
   */
  @Nullable CompletableFuture<Void> awaitKeys(String token) {
    if (verified.getIfPresent(token) != null) {
      return null;
    }
    try {
      verified.put(token, verify(token));
      return null;
    } catch (InvalidTokenException e) {
      return e instanceof UnknownKeyException ? keys.requestRefresh() : null;
    }
  }

  private Principal verify(String token) throws InvalidTokenException {
    require(token.length() <= MAX_TOKEN_CHARS, "the token is too long");
    try {
      SignedJWT jwt = SignedJWT.parse(token);
      return principal(jwt, jwt.getJWTClaimsSet());
    } catch (ParseException | JOSEException | RuntimeException e) {
      // The cause is dropped, because its message may contain the token.
      throw new InvalidTokenException("the token is not a signed JWT");
    }
  }

  private JWK signingKey(SignedJWT jwt) throws JOSEException, InvalidTokenException {
    // With a symmetric algorithm, anybody could sign with the public key.
    JWSAlgorithm algorithm = jwt.getHeader().getAlgorithm();
    require(
        JWSAlgorithm.Family.RSA.contains(algorithm) || JWSAlgorithm.Family.EC.contains(algorithm),
        "expected a signature by RSA or ECDSA");
    for (JWK key :
        new JWKSelector(JWKMatcher.forJWSHeader(jwt.getHeader())).select(keys.current())) {
      if ((key instanceof RSAKey rsa && jwt.verify(new RSASSAVerifier(rsa)))
          || (key instanceof ECKey ec && jwt.verify(new ECDSAVerifier(ec)))) {
        return key;
      }
    }
    throw new UnknownKeyException();
  }

  private Principal principal(SignedJWT jwt, JWTClaimsSet claims)
      throws JOSEException, InvalidTokenException {
    require(options.issuer().equals(claims.getIssuer()), "expected iss " + options.issuer());
    require(
        claims.getAudience().contains(options.audience()), "expected aud " + options.audience());
    String subject = claims.getSubject();
    require(
        subject != null && subject.matches("\\P{Cntrl}{1,255}"),
        "expected sub with 1 to 255 characters");
    require(claims.getExpirationTime() != null, "expected exp");
    Instant expiry = claims.getExpirationTime().toInstant();
    Instant now = clock.instant();
    require(now.isBefore(expiry), "the token has expired");
    require(
        claims.getNotBeforeTime() == null
            || claims.getNotBeforeTime().toInstant().isBefore(now.plus(CLOCK_SKEW)),
        "the token is not valid yet");
    Set<String> roles = roles(claim(claims.getClaims(), options.rolesClaim()));
    require(!roles.isEmpty(), "expected a role in the claim " + options.rolesClaim());
    // Check the signature last, so that a token from another issuer does not trigger a key refresh.
    JWK key = signingKey(jwt);
    // The empty argument is the hash of a stored token or password, which a JWT does not have.
    return new Principal(
        USER_PREFIX + subject,
        roles,
        ByteString.EMPTY,
        () -> clock.instant().isBefore(expiry) && keys.current().getKeys().contains(key),
        options.operationsPerSecond());
  }

  /** Looks up a possibly nested claim. Tries the full name first, as some issuers use URLs. */
  private static @Nullable Object claim(Map<?, ?> claims, String name) {
    int dot = name.indexOf('.');
    return !claims.containsKey(name)
            && dot > 0
            && claims.get(name.substring(0, dot)) instanceof Map<?, ?> nested
        ? claim(nested, name.substring(dot + 1))
        : claims.get(name);
  }

  private Set<String> roles(@Nullable Object claim) {
    List<?> names =
        switch (claim) {
          case null -> List.of();
          case List<?> list -> list;
          case String text when SCOPE_CLAIM.matcher(options.rolesClaim()).matches() ->
              List.of(text.strip().split("\\s+"));
          default -> List.of(claim);
        };
    return names.stream()
        .filter(String.class::isInstance)
        .map(String.class::cast)
        .filter(name -> !name.isEmpty() && !BUILT_IN_ROLES.contains(name))
        .collect(Collectors.toSet());
  }

  private static void require(boolean condition, String problem) throws InvalidTokenException {
    if (!condition) {
      throw new InvalidTokenException(problem);
    }
  }

  private static class InvalidTokenException extends Exception {
    InvalidTokenException(String problem) {
      super(problem, null, false, false);
    }
  }

  private static final class UnknownKeyException extends InvalidTokenException {
    UnknownKeyException() {
      super("none of the issuer's keys has signed the token");
    }
  }
}
