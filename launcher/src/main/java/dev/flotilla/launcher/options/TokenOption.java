package dev.flotilla.launcher.options;

import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.server.config.SmallFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The login token. It is never passed as an argument, because other users can see arguments. */
public final class TokenOption {
  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "A file with the token to log in with. Default: the token in FLOTILLA_TOKEN.")
  private @Nullable Path file;

  /**
   * Null when there is none.
   *
   * @throws CommandFailure when the file cannot be read
   */
  public @Nullable String token() {
    if (file == null) {
      String token = System.getenv("FLOTILLA_TOKEN");
      return token == null || token.isBlank() ? null : token.strip();
    }
    try {
      return SmallFile.read(file).strip();
    } catch (IOException e) {
      throw CommandFailure.usage("--token-file: cannot be read: " + e, "");
    }
  }
}
