package dev.flotilla.server.config;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.common.task.PeriodicTask;
import dev.flotilla.common.task.Tasks;
import dev.flotilla.common.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides users and roles from a file, and reloads the file when it changes. While the file is
 * invalid, it grants nothing new, and keeps only the users whose lines and roles are unchanged.
 */
public final class AccessFile implements AccessSource, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AccessFile.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Path file;
  private String text;
  private AccessFileVersion lastValid;

  /** The last reload's error, or empty if it succeeded, so that each error is logged only once. */
  private String lastError = "";

  private volatile AccessRules rules;
  private final PeriodicTask reloadTask = Tasks.PROCESS.named("access-file");

  private AccessFile(Path file) {
    this.file = file;
    this.text = read(file);
    this.lastValid = AccessFileVersion.parse(file, text);
    this.rules = lastValid.rules();
  }

  /**
   * Reads the file and starts polling it for changes. If it is unreadable or invalid, throws a
   * {@link ConfigException} that names the line, the key and the expected value.
   */
  public static AccessFile open(Path file) {
    AccessFile opened = new AccessFile(file);
    opened.reloadTask.repeat(POLL_INTERVAL, opened::reload);
    return opened;
  }

  private static String read(Path file) {
    try {
      return TextFile.read(file);
    } catch (IOException e) {
      throw new ConfigException(
          file.toString(), "cannot be read: " + TextFile.describeFailure(e), e);
    }
  }

  @Override
  public AccessRules current() {
    return rules;
  }

  private synchronized void reload() throws IOException {
    refresh();
    if (!lastError.isEmpty()) {
      // Omit the error's text: it may quote the file, and the cluster status shows failures of
      // periodic tasks to users who must not see the file.
      throw new IOException(
          file + " cannot be used, so only the users with unchanged lines still work");
    }
  }

  /** Reloads the file if it has changed. */
  synchronized void refresh() {
    String next = "";
    try {
      next = read(file);
      if (next.equals(text) && lastError.isEmpty()) {
        return;
      }
      lastValid = AccessFileVersion.parse(file, next);
      rules = lastValid.rules();
      lastError = "";
      LOG.info("event=access-file-read file={}", file);
    } catch (RuntimeException e) {
      if (!next.equals(text)) {
        rules = lastValid.remainingIn(next);
      }
      String message = String.valueOf(e.getMessage());
      if (!message.equals(lastError)) {
        lastError = message;
        LOG.warn("event=access-file-invalid only users with unchanged lines work: {}", message);
      }
    }
    text = next;
  }

  @Override
  public void close() {
    reloadTask.close();
  }
}
