package dev.flotilla.server.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * Lets a command without {@link LogFiles} print only warnings. Logback finds it as a service, so a
 * command that never logs does not pay for starting Logback.
 */
@ConfiguratorRank(ConfiguratorRank.NOMINAL) // after Spring Boot's service, which sets INFO
public final class DefaultLogLevel extends ContextAwareBase implements Configurator {
  @Override
  public ExecutionStatus configure(LoggerContext loggers) {
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.WARN);
    return ExecutionStatus.INVOKE_NEXT_IF_ANY;
  }
}
