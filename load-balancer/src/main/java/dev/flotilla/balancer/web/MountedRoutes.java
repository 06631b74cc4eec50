package dev.flotilla.balancer.web;

import dev.flotilla.balancer.http.Handler;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.springframework.http.HttpMethod;
import org.springframework.web.reactive.function.server.RequestPredicate;
import org.springframework.web.reactive.function.server.RequestPredicates;
import org.springframework.web.reactive.function.server.RouterFunction;
import org.springframework.web.reactive.function.server.RouterFunctions;
import org.springframework.web.reactive.function.server.ServerRequest;
import org.springframework.web.reactive.function.server.ServerResponse;
import reactor.core.publisher.Mono;

/**
 * Exposes the HTTP routes for keys and the health probes to Spring as router functions.
 *
 * @param threads the executor for blocking handlers
 */
record MountedRoutes(List<Route> all, Executor threads) {

  RouterFunction<ServerResponse> routerFunction() {
    RouterFunctions.Builder router = RouterFunctions.route();
    all.forEach(route -> router.route(predicate(route), request -> handle(route, request)));
    return router.build();
  }

  private static RequestPredicate predicate(Route route) {
    HttpMethod method = HttpMethod.valueOf(route.method());
    return RequestPredicates.path(route.path())
        .and(
            method.equals(HttpMethod.GET)
                ? RequestPredicates.methods(method, HttpMethod.HEAD)
                : RequestPredicates.method(method));
  }

  private Mono<ServerResponse> handle(Route route, ServerRequest request) {
    // An earlier filter has authenticated the request and applied admission control.
    WebRequest admitted = AdmissionFilter.admittedRequest(request.exchange());
    CompletableFuture<WebResponse> response =
        switch (route.handler()) {
          case Handler.Async async -> async.handle(admitted);
          case Handler.Blocking blocking ->
              CompletableFuture.supplyAsync(() -> blocking.handle(admitted), threads);
        };
    return Mono.fromFuture(response)
        .flatMap(ready ->
            ServerResponse.ok()
                .build((exchange, _) -> ConnectionResponse.of(exchange).send(ready)));
  }
}
