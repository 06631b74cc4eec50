package dev.flotilla.server.config;

import dev.flotilla.server.ServerException;
import dev.flotilla.server.ServerException.Reason;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the configuration is invalid. The message begins with the origin of the bad value: a
 * file and line, an environment variable or a flag.
 */
public final class ConfigException extends ServerException {
  private static final long serialVersionUID = 1;

  public ConfigException(String origin, String problem) {
    this(origin, problem, null);
  }

  public ConfigException(String origin, String problem, @Nullable Throwable cause) {
    super(Reason.CONFIGURATION, origin + ": " + problem, "", cause);
  }
}
