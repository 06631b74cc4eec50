package dev.flotilla.spring;

import dev.flotilla.client.FlotillaClient;
import java.util.List;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;

/** Configures the health indicator for Spring Boot 3, whose health types moved in version 4. */
@AutoConfiguration(after = FlotillaAutoConfiguration.class)
@ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
@ConditionalOnProperty(name = "management.health.flotilla.enabled", matchIfMissing = true)
final class Boot3HealthAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean(name = "flotillaHealthIndicator")
  HealthIndicator flotillaHealthIndicator(FlotillaClient client, FlotillaProperties properties) {
    FlotillaClient probe = client.withTimeout(properties.healthTimeout());
    return () -> {
      List<String> groups = probe.unavailableGroups();
      return groups.isEmpty()
          ? Health.up().build()
          : Health.down().withDetail("unavailableGroups", groups).build();
    };
  }
}
