package dev.flotilla.spring;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.client.NotAppliedException;
import dev.flotilla.client.Outcome;
import dev.flotilla.client.RequestTracer;
import dev.flotilla.client.opentelemetry.OpenTelemetryTracer;
import io.opentelemetry.api.OpenTelemetry;
import java.nio.file.Path;
import java.util.List;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.serializer.DefaultDeserializer;
import org.springframework.core.serializer.DefaultSerializer;
import org.springframework.core.serializer.support.SerializationDelegate;

/**
 * Auto-configures the Flotilla client, cache manager, tracer and health indicator, unless the
 * application defines them. Metrics need no bean, because the client reports to Micrometer's global
 * registry, which Spring Boot publishes.
 */
@AutoConfiguration(
    beforeName = {
      "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration",
      "org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration"
    })
@EnableConfigurationProperties(FlotillaProperties.class)
public final class FlotillaAutoConfiguration {
  private static final Log LOG = LogFactory.getLog(FlotillaAutoConfiguration.class);

  @Bean
  @ConditionalOnMissingBean
  FlotillaClient flotillaClient(
      FlotillaProperties properties,
      ObjectProvider<FlotillaConnectionDetails> connectionDetails,
      ObjectProvider<RequestTracer> tracer,
      Environment environment) {
    FlotillaConnectionDetails details = connectionDetails.getIfAvailable();
    FlotillaClientBuilder builder =
        details == null ? clientBuilder(properties, environment) : details.clientBuilder();
    builder.timeout(properties.timeout()).connectTimeout(properties.connectTimeout());
    tracer.ifUnique(builder::tracer);
    return details == null ? connect(builder, properties) : builder.connect();
  }

  private static FlotillaClientBuilder clientBuilder(
      FlotillaProperties properties, Environment environment) {
    refuseEmptyProtections(environment);
    FlotillaClientBuilder builder =
        FlotillaClient.builder(properties.addresses().toArray(String[]::new));
    if (properties.clusterId() != null) {
      builder.clusterId(properties.clusterId());
    }
    FlotillaProperties.Certificates tls = properties.tls();
    if (tls != null && tls.certificate() != null && tls.key() != null) {
      builder.tls(tls.ca(), tls.certificate(), tls.key());
    } else if (tls != null) {
      builder.tls(tls.ca());
    }
    if (properties.throughBalancers()) {
      builder.throughBalancers();
    }
    if (properties.secretFile() != null) {
      builder.secretFile(properties.secretFile());
    }
    return builder;
  }

  /** Spring binds an empty path as null, which would mean plaintext or no login. */
  private static void refuseEmptyProtections(Environment environment) {
    for (String name :
        List.of("tls.ca", "tls.certificate", "tls.key", "token-file", "cluster-id")) {
      if (Binder.get(environment)
          .bind("flotilla." + name, String.class)
          .map(String::isBlank)
          .orElse(false)) {
        throw new IllegalArgumentException(
            "flotilla." + name + " is empty; give it a value, or remove it");
      }
    }
  }

  private static FlotillaClient connect(
      FlotillaClientBuilder builder, FlotillaProperties properties) {
    Path file = properties.tokenFile();
    String token = properties.token();
    if (file != null) {
      return builder.token(new TokenFile(file)).connect();
    }
    if (token == null || token.isBlank()) {
      return builder.connect();
    }
    // Spring also binds the CLI's FLOTILLA_TOKEN variable to this property, even in applications
    // that do not intend to use a token. So if all addresses are those of nodes, the variable is
    // used only when they refuse the application.
    if (token.equals(System.getenv("FLOTILLA_TOKEN"))
        && properties.addresses().stream().noneMatch(address -> address.contains("://"))) {
      try {
        FlotillaClient direct = builder.connect();
        LOG.warn("FLOTILLA_TOKEN is not used, because flotilla.addresses names no balancer");
        return direct;
      } catch (NotAppliedException e) {
        if (e.reason() != Outcome.Reason.INVALID) {
          throw e;
        }
      }
    }
    return builder.token(token).connect();
  }

  static SerializationDelegate javaSerialization(ResourceLoader classes) {
    return new SerializationDelegate(
        new DefaultSerializer(), new DefaultDeserializer(classes.getClassLoader()));
  }

  /**
   * Creates the cache manager for applications that use {@code @EnableCaching} and have chosen no
   * other cache.
   */
  @Bean
  @ConditionalOnBean(CacheAspectSupport.class)
  @ConditionalOnMissingBean(CacheManager.class)
  @ConditionalOnProperty(
      name = "spring.cache.type",
      havingValue = "flotilla",
      matchIfMissing = true)
  FlotillaCacheManager cacheManager(
      FlotillaClient client, FlotillaProperties properties, ResourceLoader classes) {
    return new FlotillaCacheManager(
        client,
        properties.keyPrefix() + "cache/",
        name -> properties.cacheTtls().getOrDefault(name, properties.cacheTtl()),
        javaSerialization(classes));
  }

  /**
   * Configures tracing. The {@code OpenTelemetry} bean is looked up lazily, so the order of
   * auto-configurations does not matter.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(OpenTelemetry.class)
  static final class WithTraces {
    @Bean
    @ConditionalOnMissingBean
    RequestTracer flotillaRequestTracer(ObjectProvider<OpenTelemetry> openTelemetry) {
      return OpenTelemetryTracer.of(openTelemetry.getIfUnique(OpenTelemetry::noop));
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnProperty(name = "management.health.flotilla.enabled", matchIfMissing = true)
  static final class WithHealth {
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
}
