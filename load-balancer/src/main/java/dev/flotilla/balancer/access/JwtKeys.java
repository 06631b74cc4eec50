package dev.flotilla.balancer.access;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.common.text.Comments;
import dev.flotilla.common.text.TextFile;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The public keys (JWKS) of a JSON Web Token issuer. The keys are refreshed in the background
 * periodically, and on demand when a token has an unknown key, at most once per second across all
 * callers. The previous keys stay in use while an issuer is down. An invalid file or key set adds
 * no key, and keeps only those that it still has. This class is thread-safe.
 */
public final class JwtKeys implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(JwtKeys.class);
  private static final Duration FILE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration URL_INTERVAL = Duration.ofSeconds(30);
  private static final Duration ON_DEMAND_COOLDOWN = Duration.ofSeconds(1);
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int MAX_BYTES = 1 << 20;

  private final URI source;
  private final ScheduledExecutorService executor =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("jwt-keys").factory());
  private final PeriodicTask refreshTask = Tasks.PROCESS.named("jwt-keys");
  private volatile JWKSet keys = new JWKSet();
  private JWKSet lastValid = new JWKSet();
  private boolean failing;

  /** The on-demand refresh that has been requested but has not started, or null. */
  private final AtomicReference<@Nullable CompletableFuture<Void>> pendingRefresh =
      new AtomicReference<>();

  /** Completes when the rate limit allows the next on-demand refresh. */
  private volatile CompletableFuture<?> cooldown = CompletableFuture.completedFuture(null);

  private JwtKeys(URI source) {
    this.source = source;
  }

  /**
   * Loads the keys and refreshes them periodically. An unreachable issuer does not prevent startup.
   *
   * @throws IOException if the source is a file that is missing or contains no JWK set
   */
  public static JwtKeys start(URI source) throws IOException {
    JwtKeys jwtKeys = new JwtKeys(source);
    if (jwtKeys.isFile()) {
      jwtKeys.load();
    } else {
      jwtKeys.refresh();
    }
    Duration interval = jwtKeys.isFile() ? FILE_INTERVAL : URL_INTERVAL;
    jwtKeys.refreshTask.repeat(jwtKeys.executor, interval, interval, jwtKeys::refreshOrFail);
    return jwtKeys;
  }

  JWKSet current() {
    return keys;
  }

  /**
   * Requests a refresh. The future always completes normally, after a refresh that started after
   * this call or on timeout. Rate-limited callers wait for the next refresh, because forged tokens
   * could otherwise use up the rate limit and make a valid token with a new key fail.
   */
  CompletableFuture<Void> requestRefresh() {
    CompletableFuture<Void> created = new CompletableFuture<>();
    CompletableFuture<Void> existing = pendingRefresh.compareAndExchange(null, created);
    if (existing != null) {
      return existing;
    }
    var _ = cooldown.thenRunAsync(() -> refreshOnDemand(created), executor);
    return created.completeOnTimeout(null, TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void refreshOnDemand(CompletableFuture<Void> done) {
    cooldown =
        new CompletableFuture<Void>()
            .completeOnTimeout(null, ON_DEMAND_COOLDOWN.toMillis(), TimeUnit.MILLISECONDS);
    pendingRefresh.set(null);
    refresh();
    done.complete(null);
  }

  private synchronized void refreshOrFail() throws IOException {
    refresh();
    if (failing) {
      throw new IOException("the issuer's keys cannot be read, so only earlier ones are in use");
    }
  }

  synchronized void refresh() {
    try {
      load();
      if (failing) {
        LOG.info("event=jwt-keys-read source={}", source);
      }
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.warn("event=jwt-keys-unreadable {}", e.getMessage());
      }
      failing = true;
    }
  }

  private boolean isFile() {
    return "file".equals(source.getScheme());
  }

  private synchronized void load() throws IOException {
    String text = "";
    try {
      text =
          isFile()
              ? TextFile.read(Path.of(source))
              : new DefaultResourceRetriever(TIMEOUT_MILLIS, TIMEOUT_MILLIS, MAX_BYTES)
                  .retrieveResource(source.toURL())
                  .getContent();
      lastValid = JWKSet.parse(text).toPublicJWKSet();
      keys = lastValid;
    } catch (IOException | ParseException | RuntimeException e) {
      // Any other answer of an issuer, such as a proxy's error page, means that it is down.
      if (isFile() || text.contains("\"keys\"")) {
        keys = remainingIn(String.join("\n", Comments.remainingLines(text)));
      }
      throw new IOException("expected a JWK set at " + source + ": " + e.getMessage(), e);
    }
  }

  private JWKSet remainingIn(String invalidText) {
    return new JWKSet(
        lastValid.getKeys().stream()
            .filter(key ->
                key.getRequiredParams().values().stream()
                    .allMatch(value -> invalidText.contains(value.toString())))
            .toList());
  }

  @Override
  public void close() {
    refreshTask.close();
    executor.shutdown();
  }
}
