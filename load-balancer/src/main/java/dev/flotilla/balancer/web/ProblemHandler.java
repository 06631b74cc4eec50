package dev.flotilla.balancer.web;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.http.WebResponse.ResponseMeta;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.reactive.resource.NoResourceFoundException;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebExceptionHandler;
import reactor.core.publisher.Mono;

/** Converts every failure to an {@link HttpProblem}'s RFC 9457 problem document. */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class ProblemHandler implements WebExceptionHandler {
  private static final Logger log = LoggerFactory.getLogger(ProblemHandler.class);

  @Override
  public Mono<Void> handle(ServerWebExchange exchange, Throwable failure) {
    return ConnectionResponse.of(exchange).send(WebResponse.problem(problem(failure)));
  }

  private static HttpProblem problem(Throwable failure) {
    return switch (failure) {
      case HttpProblem problem -> problem;
      case NoResourceFoundException _ -> DashboardResources.noSuchFile();
      default -> {
        log.error("a request failed unexpectedly", failure);
        yield HttpProblem.internal(ResponseMeta.NONE, "an unexpected error happened");
      }
    };
  }
}
