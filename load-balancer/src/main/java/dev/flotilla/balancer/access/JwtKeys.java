package dev.flotilla.balancer.access;

import com.nimbusds.jose.jwk.JWKSet;
import java.io.IOException;
import java.net.URI;
import java.text.ParseException;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An issuer's public keys, read in the background: no request waits for the issuer, and no caller
 * can make the balancer call it. If a refresh fails, the previous keys stay in use. Thread-safe.
 */
public final class JwtKeys implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(JwtKeys.class);
  private static final Duration FILE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration URL_INTERVAL = Duration.ofSeconds(30);
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int MAX_BYTES = 1 << 20;

  private final URI source;
  private final ScheduledExecutorService reader =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("jwt-keys").factory());
  private volatile JWKSet keys = new JWKSet();
  private boolean failing;

  private JwtKeys(URI source) {
    this.source = source;
  }

  /**
   * Loads the keys and refreshes them periodically. An unreachable issuer does not prevent startup.
   *
   * @throws IOException when a file is missing or holds no JWK set
   */
  public static JwtKeys follow(URI source) throws IOException {
    JwtKeys followed = new JwtKeys(source);
    boolean isFile = "file".equals(source.getScheme());
    if (isFile) {
      followed.keys = followed.read();
    } else {
      followed.refresh();
    }
    long millis = (isFile ? FILE_INTERVAL : URL_INTERVAL).toMillis();
    var _ =
        followed.reader.scheduleWithFixedDelay(
            followed::refresh, millis, millis, TimeUnit.MILLISECONDS);
    return followed;
  }

  JWKSet current() {
    return keys;
  }

  synchronized void refresh() {
    try {
      keys = read();
      if (failing) {
        LOG.info("event=jwt-keys-read source={}", source);
      }
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.warn("event=jwt-keys-unreadable keeping the previous keys: {}", e.getMessage());
      }
      failing = true;
    }
  }

  private JWKSet read() throws IOException {
    try {
      return JWKSet.load(source.toURL(), TIMEOUT_MILLIS, TIMEOUT_MILLIS, MAX_BYTES)
          .toPublicJWKSet();
    } catch (IOException | ParseException | RuntimeException e) {
      throw new IOException("expected a JWK set at " + source + ": " + e.getMessage(), e);
    }
  }

  @Override
  public void close() {
    reader.shutdown();
  }
}
