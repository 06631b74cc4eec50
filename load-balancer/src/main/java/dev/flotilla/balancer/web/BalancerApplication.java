package dev.flotilla.balancer.web;

import dev.flotilla.balancer.operator.AccessController;
import dev.flotilla.balancer.operator.ElementsController;
import dev.flotilla.balancer.operator.EventsController;
import dev.flotilla.balancer.operator.KeyspaceController;
import dev.flotilla.balancer.operator.LoadController;
import dev.flotilla.balancer.operator.LogInController;
import dev.flotilla.balancer.operator.OperationsController;
import dev.flotilla.balancer.operator.RingController;
import dev.flotilla.balancer.operator.StatusController;
import dev.flotilla.balancer.operator.TopologyController;
import java.util.concurrent.Executor;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.codec.ByteArrayEncoder;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.http.MediaType;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.http.codec.json.JacksonJsonEncoder;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.web.reactive.accept.RequestedContentTypeResolverBuilder;
import org.springframework.web.reactive.config.BlockingExecutionConfigurer;
import org.springframework.web.reactive.config.EnableWebFlux;
import org.springframework.web.reactive.config.WebFluxConfigurer;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.ServerResponse;
import org.springframework.web.reactive.result.method.annotation.ArgumentResolverConfigurer;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;
import tools.jackson.databind.json.JsonMapper;

/**
 * The Spring Boot configuration of the balancer's HTTP API. Beans are imported explicitly, because
 * component scanning and auto-configuration would both search the class path at every start.
 */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableWebFlux
@Import({
  // Presents the balancer's own HTTP server to Spring Boot as its embedded server.
  ConnectionServer.class,
  AdmissionFilter.class,
  ProblemHandler.class,
  DashboardResources.class,
  AccessController.class,
  // The elements of Redis collections.
  ElementsController.class,
  EventsController.class,
  // The keys, leases and locks of the etcd API.
  KeyspaceController.class,
  LoadController.class,
  LogInController.class,
  // The health check, leadership transfer and fault injection.
  OperationsController.class,
  // The assignment of slots to groups.
  RingController.class,
  StatusController.class,
  TopologyController.class
})
class BalancerApplication implements WebFluxConfigurer {
  private final Executor threads;

  BalancerApplication(Executor threads) {
    this.threads = threads;
  }

  @Bean
  HttpHandler httpHandler(ApplicationContext context) {
    return WebHttpHandlerBuilder.applicationContext(context).build();
  }

  /** Exposes the routes that have no controller: those for keys, and the health probes. */
  @Bean
  RouterFunction<ServerResponse> routerFunction(MountedRoutes routes) {
    return routes.routerFunction();
  }

  @Bean
  AccessTable accessTable(MountedRoutes routes) {
    return new AccessTable(routes.all());
  }

  @Override
  public void configureBlockingExecution(BlockingExecutionConfigurer blocking) {
    blocking.setExecutor(new TaskExecutorAdapter(threads));
  }

  @Override
  public void configureArgumentResolvers(ArgumentResolverConfigurer resolvers) {
    resolvers.addCustomResolver(new WebRequestResolver());
  }

  /** Disables content negotiation, because each route has a single format. */
  @Override
  public void configureContentTypeResolver(RequestedContentTypeResolverBuilder resolvers) {
    resolvers.fixedResolver(MediaType.ALL);
  }

  /** Registers only encoders, because controllers parse request bodies with stricter rules. */
  @Override
  public void configureHttpMessageCodecs(ServerCodecConfigurer codecs) {
    codecs.registerDefaults(false);
    codecs.customCodecs().register(new ByteArrayEncoder());
    codecs.customCodecs().register(new JacksonJsonEncoder(new JsonMapper()));
  }
}
