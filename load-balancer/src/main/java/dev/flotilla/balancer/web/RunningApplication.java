package dev.flotilla.balancer.web;

import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.http.IncomingRequest;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.boot.ApplicationContextFactory;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.web.server.reactive.context.AnnotationConfigReactiveWebServerApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.AbstractEnvironment;

/** The running Spring context of the {@link BalancerApplication}. */
final class RunningApplication implements AutoCloseable {
  private final ConfigurableApplicationContext context;
  private final ConnectionServer server;

  private RunningApplication(ConfigurableApplicationContext context) {
    this.context = context;
    this.server = context.getBean(ConnectionServer.class);
  }

  /** Starts the context, and blocks until it is running. Blocking handlers use the threads. */
  static RunningApplication start(
      WebServices services, KvCalls calls, List<Route> routes, Executor threads) {
    SpringApplication application = new SpringApplication(BalancerApplication.class);
    application.setWebApplicationType(WebApplicationType.REACTIVE);
    application.setApplicationContextFactory(
        ApplicationContextFactory.of(AnnotationConfigReactiveWebServerApplicationContext::new));
    // All settings come from the cluster's configuration file, so a stray application.properties or
    // SPRING_ variable must have no effect. The balancer also manages logging and shutdown itself.
    application.setEnvironment(new AbstractEnvironment() {});
    application.setListeners(List.of());
    application.setRegisterShutdownHook(false);
    application.setBannerMode(Banner.Mode.OFF);
    application.setLogStartupInfo(false);
    application.addInitializers(context -> {
      SingletonBeanRegistry beans = context.getBeanFactory();
      beans.registerSingleton("service", services.service());
      // "gate" is the bean name of admission control.
      beans.registerSingleton("gate", services.admission());
      beans.registerSingleton("operator", services.operator());
      beans.registerSingleton("registry", services.registry());
      beans.registerSingleton("calls", calls);
      beans.registerSingleton("threads", threads);
      beans.registerSingleton("mountedRoutes", new MountedRoutes(routes, threads));
    });
    return new RunningApplication(application.run());
  }

  CompletableFuture<WebResponse> handle(IncomingRequest request) {
    return server.handle(request);
  }

  @Override
  public void close() {
    context.close();
  }
}
