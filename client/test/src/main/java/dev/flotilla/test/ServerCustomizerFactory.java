package dev.flotilla.test;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaClientBuilder;
import dev.flotilla.spring.FlotillaConnectionDetails;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/** Connects the Spring context of a {@link FlotillaTest} to the shared server. */
final class ServerCustomizerFactory implements ContextCustomizerFactory {
  @Override
  public @Nullable ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    return TestContextAnnotationUtils.hasAnnotation(testClass, FlotillaTest.class)
        ? new Customizer()
        : null;
  }

  /** All instances of this record are equal, so test classes still share a cached context. */
  private record Customizer() implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      String address = FlotillaServer.shared().address();
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("flotillaTest", Map.of("flotilla.addresses", address)));
      if (ClassUtils.isPresent(
          "dev.flotilla.spring.FlotillaConnectionDetails", getClass().getClassLoader())) {
        context.getBeanFactory().registerSingleton("flotillaTestServer", new Details(address));
      }
    }
  }

  private record Details(String address) implements FlotillaConnectionDetails {
    @Override
    public FlotillaClientBuilder clientBuilder() {
      return FlotillaClient.builder(address);
    }
  }
}
