package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ConfiguratorRank;
import java.util.Comparator;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Test;

final class DefaultLogLevelTest {
  /**
   * The client logs unresponsive nodes at INFO, which would clutter the output of {@code flotilla
   * status}.
   */
  @Test
  void withoutAConfigurationOnlyWarningsAreLogged() {
    LoggerContext loggers = new LoggerContext();

    // Run the configurators as Logback does, but without the test configuration.
    ServiceLoader.load(Configurator.class).stream()
        .sorted(Comparator.comparingInt(service -> -rank(service.type())))
        .forEach(service -> service.get().configure(loggers));

    Logger client = loggers.getLogger("dev.flotilla.client");
    assertThat(client.isInfoEnabled()).isFalse();
    assertThat(client.isWarnEnabled()).isTrue();
  }

  private static int rank(Class<?> service) {
    ConfiguratorRank rank = service.getAnnotation(ConfiguratorRank.class);
    return rank == null ? ConfiguratorRank.DEFAULT : rank.value();
  }
}
