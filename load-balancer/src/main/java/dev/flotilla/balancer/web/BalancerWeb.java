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
import dev.flotilla.balancer.operator.NodeReach;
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
 * Decides which requests go to Spring, and starts its context. It loads no class of Spring before
 * that. Thread-safe.
 */
public final class BalancerWeb implements WebApplication, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(BalancerWeb.class);

  /** The paths that bypass Spring. The package's text has the measurement behind each. */
  private static final Set<String> DIRECT_PATHS = Set.of("/request", "/v1/kv/{key}", "/api/write");

  private final WebServices services;
  private final Executor threads;
  private final KvCalls calls;
  private final Routes routes;
  private final Routes direct;
  private final List<Route> mounted;
  private final AtomicBoolean startClaimed = new AtomicBoolean();
  private final CompletableFuture<RunningApplication> application = new CompletableFuture<>();

  /**
   * @param threads runs handlers that block
   */
  public BalancerWeb(WebServices services, Executor threads) {
    this.services = services;
    this.threads = threads;
    this.calls = new KvCalls(services.service(), services.gate());
    OperatorServices operator = services.operator();
    KeyFeeds feeds = services.feeds();
    List<Route> all = new ArrayList<>(BalancerApi.routes(calls, feeds));
    all.add(new ExchangeApi(services.service(), feeds.service(), calls.lists(), feeds).route());
    all.add(new SizesApi(calls, operator.watch()::backgroundPercent).route());
    all.add(new RecordApi(calls).route());
    NodeReach nodes = new NodeReach(operator.admin(), services.service()::layout);
    all.addAll(
        new Probes(
                services.service(),
                services.gate().access(),
                operator.watch(),
                nodes,
                () -> operator.membership() == null || operator.membership().reachesMajority())
            .routes());
    this.routes = new Routes(all);
    this.direct = new Routes(all.stream().filter(BalancerWeb::isDirect).toList());
    this.mounted = all.stream().filter(route -> !isDirect(route)).toList();
  }

  private static boolean isDirect(Route route) {
    return DIRECT_PATHS.contains(route.path());
  }

  /** The routes that a connection can answer without Spring. */
  public Routes routes() {
    return routes;
  }

  /** All that is served, as in {@code GET /api/status}. */
  public List<String> endpoints() {
    return Stream.concat(
            direct.all().stream().map(route -> route.method() + " " + route.path()),
            new AccessTable(mounted).endpoints())
        .toList();
  }

  @Override
  public boolean serves(String path) {
    return !(isRunning() ? direct : routes).has(path);
  }

  /** Whether Spring's context has started. */
  public boolean isRunning() {
    return application.isDone() && !application.isCompletedExceptionally();
  }

  @Override
  public CompletableFuture<WebResponse> handle(IncomingRequest request) {
    return start().thenComposeAsync(_ -> application.join().handle(request), request.loop());
  }

  /** Starts the context unless it has been started. The future completes when it runs. */
  public CompletableFuture<?> start() {
    if (startClaimed.compareAndSet(false, true)) {
      Thread.ofPlatform().name("spring-start").daemon().start(this::run);
    }
    return application;
  }

  private void run() {
    try {
      application.complete(RunningApplication.start(services, calls, mounted, threads));
    } catch (RuntimeException | LinkageError e) {
      log.error("the operator API and the dashboard could not be started", e);
      application.completeExceptionally(
          HttpProblem.internal(
              WebResponse.ResponseMeta.NONE, "the operator API did not start; see the log"));
    }
  }

  /** Does not wait for a context that is starting; that one closes when it has started. */
  @Override
  public void close() {
    if (startClaimed.compareAndSet(false, true)) {
      application.completeExceptionally(HttpProblem.unavailable("the balancer is shutting down"));
    }
    var _ = application.thenAccept(RunningApplication::close);
  }
}
