package dev.flotilla.server.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * Sets the root log level to WARN for CLI commands that do not set up {@link LogFiles}. Logback
 * discovers this class through {@code ServiceLoader}, so a command that never logs does not pay for
 * starting Logback.
 */
// Runs after Spring Boot's configurator, which sets INFO.
@ConfiguratorRank(ConfiguratorRank.NOMINAL)
public final class DefaultLogLevel extends ContextAwareBase implements Configurator {
  @Override
  public ExecutionStatus configure(LoggerContext loggers) {
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.WARN);
    return ExecutionStatus.INVOKE_NEXT_IF_ANY;
  }
}
