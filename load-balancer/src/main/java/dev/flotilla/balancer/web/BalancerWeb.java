package dev.flotilla.balancer.web;

import dev.flotilla.balancer.api.BalancerApi;
import dev.flotilla.balancer.calls.KvCalls;
import dev.flotilla.balancer.compat.RecordApi;
import dev.flotilla.balancer.exchange.ExchangeApi;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.IncomingRequest;
import dev.flotilla.balancer.http.Routes;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebApplication;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.operator.NodeReachability;
import dev.flotilla.balancer.operator.OperatorServices;
import dev.flotilla.balancer.operator.Probes;
import dev.flotilla.balancer.sizes.SizesApi;
import dev.flotilla.balancer.watch.KeyFeeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which HTTP requests Spring handles, and starts the Spring context lazily. No Spring class
 * is loaded before then. Thread-safe.
 */
public final class BalancerWeb implements WebApplication, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(BalancerWeb.class);

  /** The paths that bypass Spring for speed. The package documentation has the measurements. */
  private static final Set<String> DIRECT_PATHS = Set.of("/request", "/v1/kv/{key}", "/api/write");

  private final WebServices services;
  private final Executor blockingExecutor;

  private final KvCalls calls;

  private final Routes routes;
  private final Routes directRoutes;
  private final List<Route> springRoutes;
  private final AtomicBoolean startRequested = new AtomicBoolean();
  private final CompletableFuture<RunningApplication> application = new CompletableFuture<>();

  public BalancerWeb(WebServices services, Executor blockingExecutor) {
    this.services = services;
    this.blockingExecutor = blockingExecutor;
    this.calls = new KvCalls(services.service(), services.admission());
    OperatorServices operatorServices = services.operator();
    KeyFeeds changeFeeds = services.feeds();
    List<Route> all = new ArrayList<>(BalancerApi.routes(calls, changeFeeds));
    all.add(
        new ExchangeApi(services.service(), changeFeeds.service(), calls.newScanner(), changeFeeds)
            .route());
    all.add(new SizesApi(calls).route());
    all.add(new RecordApi(calls).route());
    NodeReachability nodeReachability =
        new NodeReachability(operatorServices.admin(), services.service()::layout);
    all.addAll(
        new Probes(
                services.service(),
                services.admission().access(),
                operatorServices.watch(),
                nodeReachability,
                () ->
                    operatorServices.membership() == null
                        || operatorServices.membership().reachesMajority())
            .routes());
    this.routes = new Routes(all);
    this.directRoutes = new Routes(all.stream().filter(BalancerWeb::isDirect).toList());
    this.springRoutes = all.stream().filter(route -> !isDirect(route)).toList();
  }

  private static boolean isDirect(Route route) {
    return DIRECT_PATHS.contains(route.path());
  }

  /**
   * Returns the routes that a connection can serve without Spring. Once Spring runs, it takes over
   * all but the {@link #DIRECT_PATHS}.
   */
  public Routes routes() {
    return routes;
  }

  /** Returns all endpoints, in the form {@code GET /api/status}. */
  public List<String> endpoints() {
    return Stream.concat(
            directRoutes.all().stream().map(route -> route.method() + " " + route.path()),
            new AccessTable(springRoutes).endpoints())
        .toList();
  }

  /** Returns whether Spring handles the path. Until it runs, all {@link #routes} bypass it. */
  @Override
  public boolean serves(String path) {
    return !(isRunning() ? directRoutes : routes).has(path);
  }

  /** Whether Spring's context has started. */
  public boolean isRunning() {
    return application.isDone() && !application.isCompletedExceptionally();
  }

  @Override
  public CompletableFuture<WebResponse> handle(IncomingRequest request) {
    return start().thenComposeAsync(_ -> application.join().handle(request), request.loop());
  }

  /** Starts the Spring context if necessary. The future completes when the context is running. */
  public CompletableFuture<?> start() {
    if (startRequested.compareAndSet(false, true)) {
      Thread.ofPlatform().name("spring-start").daemon().start(this::run);
    }
    return application;
  }

  private void run() {
    try {
      application.complete(
          RunningApplication.start(services, calls, springRoutes, blockingExecutor));
    } catch (RuntimeException | LinkageError e) {
      log.error("the operator API and the dashboard could not be started", e);
      application.completeExceptionally(
          HttpProblem.internal(
              WebResponse.ResponseMeta.NONE, "the operator API did not start; see the log"));
    }
  }

  /** Closes the Spring context. If it is still starting, it is closed later, without waiting. */
  @Override
  public void close() {
    if (startRequested.compareAndSet(false, true)) {
      application.completeExceptionally(HttpProblem.unavailable("the balancer is shutting down"));
    }
    var _ = application.thenAccept(RunningApplication::close);
  }
}
