package dev.flotilla.spring;

import dev.flotilla.client.FlotillaClient;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;

/**
 * Stores HTTP sessions in Flotilla if the application uses Spring Session and has no other session
 * store.
 */
@AutoConfiguration(
    after = FlotillaAutoConfiguration.class,
    beforeName = {
      "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration",
      "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration"
    })
@ConditionalOnClass(SessionRepository.class)
// Spring Boot configures these stores after this class, so their beans do not exist yet.
@ConditionalOnMissingClass({
  "org.springframework.session.data.redis.RedisSessionRepository",
  "org.springframework.session.jdbc.JdbcIndexedSessionRepository",
  "org.springframework.session.data.mongo.MongoIndexedSessionRepository",
  "org.springframework.session.hazelcast.HazelcastIndexedSessionRepository"
})
@ConditionalOnMissingBean(SessionRepository.class)
@ConditionalOnProperty(name = "flotilla.session.enabled", matchIfMissing = true)
@EnableConfigurationProperties(FlotillaProperties.class)
public final class FlotillaSessionAutoConfiguration {
  @Bean
  FlotillaSessionRepository sessionRepository(
      FlotillaClient client,
      FlotillaProperties properties,
      Environment environment,
      ResourceLoader classes) {
    return new FlotillaSessionRepository(
        client,
        properties.keyPrefix() + "session/",
        timeout(Binder.get(environment)),
        FlotillaAutoConfiguration.javaSerialization(classes));
  }

  /**
   * Returns the session timeout from Spring Boot's standard properties. The properties are bound by
   * name, because their classes differ between Spring Boot versions.
   */
  private static Duration timeout(Binder properties) {
    String text =
        properties
            .bind("spring.session.timeout", String.class)
            .orElseGet(() ->
                properties.bind("server.servlet.session.timeout", String.class).orElse("30m"));
    Duration timeout = DurationStyle.detectAndParse(text, ChronoUnit.SECONDS);
    // A servlet container uses zero for "never expires", whereas Spring Session uses a negative
    // value.
    return timeout.isZero() ? Duration.ofSeconds(-1) : timeout;
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  @EnableSpringHttpSession
  static final class WithServlets {}
}
