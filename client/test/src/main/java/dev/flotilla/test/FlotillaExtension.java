package dev.flotilla.test;

import dev.flotilla.client.FlotillaClient;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** The JUnit extension behind {@link FlotillaTest}. */
final class FlotillaExtension implements BeforeAllCallback, AfterEachCallback, ParameterResolver {
  private static final Namespace CLIENTS = Namespace.create(FlotillaExtension.class);

  @Override
  public void beforeAll(ExtensionContext context) {
    FlotillaServer.shared().requireRunning();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    FlotillaServer.shared().requireRunning();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == FlotillaServer.class
        || (type == FlotillaClient.class && !isAutowired(parameter, context));
  }

  /** JUnit refuses a parameter that two extensions offer, so Spring's own bean comes first. */
  private static boolean isAutowired(ParameterContext parameter, ExtensionContext context) {
    try {
      return new SpringExtension().supportsParameter(parameter, context);
    } catch (NoClassDefFoundError withoutSpring) {
      return false;
    }
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    if (parameter.getParameter().getType() == FlotillaServer.class) {
      return FlotillaServer.shared();
    }
    FlotillaClient client = FlotillaServer.shared().connect();
    context.getStore(CLIENTS).put(client, new OpenClient(client));
    return client;
  }

  /** A constructor's client is closed with its test instance, and not only with the class. */
  @Override
  public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
    return ExtensionContextScope.TEST_METHOD;
  }

  /** JUnit closes only a {@code CloseableResource} before 5.13, and prefers the other since. */
  @SuppressWarnings("deprecation")
  private record OpenClient(FlotillaClient client)
      implements ExtensionContext.Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      client.close();
    }
  }
}
