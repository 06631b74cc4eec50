package dev.flotilla.balancer.access;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.PasswordHash;
import dev.flotilla.proto.access.v1.User;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Authenticates callers and provides the current access rules. Thread-safe. */
public final class AccessControl {
  private static final String BEARER = "Bearer ";
  private static final String BASIC = "Basic ";
  private static final int MAX_WAITING_PASSWORDS = 64;

  private final AccessSource source;
  private final @Nullable JwtVerifier jwt;
  private final SecureRandom random = new SecureRandom();
  private final Sessions sessions = new Sessions(System::currentTimeMillis);

  /** One thread, so that a brute-force attack uses at most one processor. */
  private final Executor hashing =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(MAX_WAITING_PASSWORDS),
          Thread.ofPlatform().name("passwords").daemon().factory());

  /**
   * @param jwt null = no JSON Web Tokens are accepted
   */
  public AccessControl(AccessSource source, @Nullable JwtVerifier jwt) {
    this.source = source;
    this.jwt = jwt;
  }

  public AccessRules rules() {
    return source.current();
  }

  /** As {@link AccessSource#change}. */
  public CompletableFuture<AccessTable> change(UnaryOperator<AccessTable> change) {
    return source.change(change);
  }

  public String createToken() {
    return Tokens.create(random);
  }

  /** Fails with {@link RejectedExecutionException} when the hashing queue is full. */
  public CompletableFuture<PasswordHash> hash(String password) {
    return onHashingThread(() -> Passwords.hash(password, random));
  }

  private <T> CompletableFuture<T> onHashingThread(Supplier<T> work) {
    try {
      return CompletableFuture.supplyAsync(work, hashing);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Returns a session token; empty for an unknown user or a wrong password. The user's token is
   * also accepted as the password. Fails like {@link #hash}.
   */
  public CompletableFuture<Optional<String>> logIn(String name, String password) {
    CompletableFuture<Void> keys = awaitKeys(password);
    return keys == null
        ? logInNow(name, password)
        : keys.thenCompose(_ -> logInNow(name, password));
  }

  private CompletableFuture<Optional<String>> logInNow(String name, String password) {
    if (identifyToken(rules(), password).filter(who -> who.user().equals(name)).isPresent()) {
      return CompletableFuture.completedFuture(Optional.of(password));
    }
    User user = rules().user(name).orElse(User.getDefaultInstance());
    return onHashingThread(() ->
        !password.isEmpty() && Passwords.matches(password, user.getPassword())
            ? Optional.of(sessions.begin(user))
            : Optional.empty());
  }

  /**
   * Authenticates credentials; empty when they are invalid.
   *
   * @param authorization as in HTTP's header of this name: {@code Bearer TOKEN}, {@code Basic} with
   *     the token as password, or the token alone, as etcd's clients send it
   */
  public Optional<Principal> identify(AccessRules rules, String authorization) {
    if (authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      return identifyBasic(rules, authorization.substring(BASIC.length()));
    }
    return identifyToken(rules, bareToken(authorization));
  }

  private static String bareToken(String authorization) {
    boolean bearer = authorization.regionMatches(true, 0, BEARER, 0, BEARER.length());
    return (bearer ? authorization.substring(BEARER.length()) : authorization).strip();
  }

  /**
   * Call it before {@link #identify}: a JSON Web Token may be signed with a key that its issuer has
   * only just published.
   *
   * @return completes, never exceptionally, when the issuer's keys have been read again; null when
   *     there is nothing to wait for
   */
  public @Nullable CompletableFuture<Void> awaitKeys(String authorization) {
    return jwt == null || !authorization.contains(".")
        ? null
        : jwt.awaitKeys(bareToken(authorization));
  }

  private Optional<Principal> identifyToken(AccessRules rules, String token) {
    return token.startsWith(Sessions.PREFIX)
        ? sessions.identify(rules, token)
        : rules
            .identify(token)
            .or(() -> jwt == null || !token.contains(".") ? Optional.empty() : jwt.identify(token));
  }

  private Optional<Principal> identifyBasic(AccessRules rules, String encoded) {
    String pair;
    try {
      pair = ByteString.copyFrom(Base64.getDecoder().decode(encoded.strip())).toStringUtf8();
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // invalid base64
    }
    int colon = pair.indexOf(':');
    return colon < 0
        ? Optional.empty()
        : identifyToken(rules, pair.substring(colon + 1))
            .filter(principal -> principal.user().equals(pair.substring(0, colon)));
  }
}
