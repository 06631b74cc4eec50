package dev.flotilla.server.config;

import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.AccessSource;
import dev.flotilla.proto.task.PeriodicTask;
import dev.flotilla.proto.task.Tasks;
import dev.flotilla.text.TextFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides users and roles from a file, and reloads the file when it changes. While the file is
 * invalid, the last valid rules stay in effect.
 */
public final class AccessFile implements AccessSource, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AccessFile.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  private final Path file;
  private String text;

  /** The last reload's error, or empty if it succeeded, so that each error is logged only once. */
  private String lastError = "";

  private volatile AccessRules rules;
  private final PeriodicTask reloadTask = Tasks.PROCESS.named("access-file");

  private AccessFile(Path file) {
    this.file = file;
    this.text = read(file);
    this.rules = parse(file, text);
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

  static AccessRules parse(Path file, String text) {
    return new AccessRules(
        new ConfigBinder(new YamlTree(file.toString(), text), Path.of(""), Overrides.none())
            .bind(AccessDocument.class, AccessDocument::toTable));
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
      throw new IOException(file + " cannot be used, so the earlier rules still hold");
    }
  }

  /** Reloads the file if it has changed. */
  synchronized void refresh() {
    String next;
    try {
      next = read(file);
      if (next.equals(text) && lastError.isEmpty()) {
        return;
      }
      text = next;
      rules = parse(file, next);
      lastError = "";
      LOG.info("event=access-file-read file={}", file);
    } catch (ConfigException e) {
      String message = String.valueOf(e.getMessage());
      if (!message.equals(lastError)) {
        lastError = message;
        LOG.warn("event=access-file-invalid the earlier rules still hold: {}", message);
      }
    }
  }

  @Override
  public void close() {
    reloadTask.close();
  }
}
