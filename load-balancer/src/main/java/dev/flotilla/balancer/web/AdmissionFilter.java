package dev.flotilla.balancer.web;

import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.RequestPolicy;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import dev.flotilla.balancer.web.AccessTable.Rule;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import reactor.core.publisher.Mono;

/**
 * Passes every request that Spring handles through admission control, under its rule in the {@link
 * AccessTable}.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class AdmissionFilter implements WebFilter {
  private static final String REQUEST_ATTRIBUTE = WebRequest.class.getName();

  private final AccessTable table;

  AdmissionFilter(AccessTable table) {
    this.table = table;
  }

  /** Returns the admitted request of an exchange that has passed this filter. */
  static WebRequest admittedRequest(ServerWebExchange exchange) {
    return exchange.getRequiredAttribute(REQUEST_ATTRIBUTE);
  }

  @Override
  public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
    String method = exchange.getRequest().getMethod().name();
    List<Rule> rules = table.rulesFor(exchange.getRequest().getPath().pathWithinApplication());
    Optional<Rule> rule =
        find(rules, method).or(() -> method.equals("HEAD") ? find(rules, "GET") : Optional.empty());
    if (rule.isEmpty()) {
      return admit(exchange, AccessTable.UNLISTED)
          .flatMap(_ -> ConnectionResponse.of(exchange).send(unlistedResponse(method, rules)));
    }
    return admit(exchange, rule.get())
        .flatMap(request -> {
          exchange.getAttributes().put(REQUEST_ATTRIBUTE, request);
          return chain.filter(exchange);
        });
  }

  private static Optional<Rule> find(List<Rule> rules, String method) {
    return rules.stream().filter(rule -> rule.method().equals(method)).findFirst();
  }

  private static Mono<WebRequest> admit(ServerWebExchange exchange, RequestPolicy policy) {
    return Mono.fromFuture(() -> ConnectionRequest.of(exchange).admit(policy));
  }

  private static WebResponse unlistedResponse(String method, List<Rule> pathRules) {
    if (pathRules.isEmpty()) {
      return WebResponse.problem(HttpProblem.noSuchPath());
    }
    return (method.equals("OPTIONS")
            ? new WebResponse(204)
            : WebResponse.problem(HttpProblem.methodNotAllowed(method)))
        .header("Allow", pathRules.stream().map(Rule::method).collect(Collectors.joining(", ")));
  }
}
