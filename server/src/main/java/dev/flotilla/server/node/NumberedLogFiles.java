package dev.flotilla.server.node;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Rotates {@code name + suffix} to {@code name.1 + suffix} and so on. Logback's own policies read
 * the whole path as a pattern, in which a directory's percent sign cannot be escaped.
 */
final class NumberedLogFiles extends RollingPolicyBase {
  private final Path directory;
  private final String name;
  private final String suffix;
  private final int maxRotated;

  NumberedLogFiles(Path directory, String name, String suffix, int maxRotated) {
    this.directory = directory;
    this.name = name;
    this.suffix = suffix;
    this.maxRotated = maxRotated;
  }

  @Override
  public String getActiveFileName() {
    return file(0).toString();
  }

  @Override
  public void rollover() {
    try {
      for (int number = maxRotated; number > 0; number--) {
        if (Files.exists(file(number - 1))) {
          Files.move(file(number - 1), file(number), REPLACE_EXISTING);
        }
      }
    } catch (IOException e) {
      throw new RolloverFailure("cannot rotate " + file(0), e);
    }
  }

  private Path file(int number) {
    return directory.resolve(name + (number == 0 ? "" : "." + number) + suffix);
  }
}
