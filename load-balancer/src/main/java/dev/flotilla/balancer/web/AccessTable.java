package dev.flotilla.balancer.web;

import static dev.flotilla.balancer.access.Privilege.ADMIN;
import static dev.flotilla.balancer.access.Privilege.ANYONE;
import static dev.flotilla.balancer.access.Privilege.OBSERVE;
import static dev.flotilla.balancer.access.Privilege.OPERATE;
import static dev.flotilla.balancer.access.Privilege.USER;

import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.http.RequestPolicy;
import dev.flotilla.balancer.http.Routes.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.http.server.PathContainer;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;

/**
 * The required {@link Privilege} and body size limit of each HTTP endpoint that Spring serves. A
 * path or method that is not listed never reaches a handler. Paths are matched with the same
 * patterns as in Spring's routing, so the two cannot interpret a path differently.
 */
final class AccessTable {
  private static final int SMALL_BODY = 4 << 10;
  private static final int LARGE_BODY = 16 << 10;

  private static final List<Rule> FIXED_RULES =
      List.of(
          rule("GET", "/", ANYONE, 0),
          rule("GET", "/ui/{*asset}", ANYONE, 0),
          rule("GET", "/openapi.yaml", ANYONE, 0),
          rule("GET", "/api/log-in", USER, 0),
          rule("POST", "/api/log-in", ANYONE, SMALL_BODY),
          rule("DELETE", "/api/log-in", ANYONE, 0),
          new Rule("GET", pattern("/api/keyspace/keys"), USER, /* admitted= */ true, 0),
          new Rule("GET", pattern("/api/keyspace/leases"), USER, /* admitted= */ true, 0),
          new Rule("GET", pattern("/api/keyspace/locks"), USER, /* admitted= */ true, 0),
          new Rule("GET", pattern("/api/elements"), USER, /* admitted= */ true, 0),
          rule("GET", "/metrics", OBSERVE, 0),
          rule("GET", "/api/status", OBSERVE, 0),
          rule("GET", "/api/events", OBSERVE, 0),
          rule("GET", "/api/ring", OBSERVE, 0),
          rule("GET", "/api/locate", OBSERVE, 0),
          rule("GET", "/api/top", OBSERVE, 0),
          rule("GET", "/api/slow", OBSERVE, 0),
          rule("POST", "/api/slow", OPERATE, SMALL_BODY),
          rule("DELETE", "/api/slow", OPERATE, 0),
          new Rule(
              "POST",
              pattern("/api/health"),
              OBSERVE,
              /* admitted= */ true,
              0), // writes to every group
          rule("POST", "/api/step-down", OPERATE, SMALL_BODY),
          rule("POST", "/api/chaos", OPERATE, SMALL_BODY),
          rule("GET", "/api/groups", OBSERVE, 0),
          rule("POST", "/api/groups", OPERATE, SMALL_BODY),
          rule("DELETE", "/api/groups/{name}", OPERATE, 0),
          rule("PUT", "/api/groups/{name}/weight", OPERATE, SMALL_BODY),
          rule("GET", "/api/nodes", OBSERVE, 0),
          rule("DELETE", "/api/nodes/{name}", OPERATE, 0),
          rule("POST", "/api/nodes/{name}/resume", OPERATE, 0),
          rule("POST", "/api/nodes/{name}/pause", OPERATE, 0),
          rule("DELETE", "/api/balancers/{name}", OPERATE, 0),
          rule("GET", "/api/placement", OBSERVE, 0),
          rule("POST", "/api/placement", OPERATE, SMALL_BODY),
          rule("POST", "/api/placement/pause", OPERATE, 0),
          rule("POST", "/api/placement/resume", OPERATE, 0),
          rule("PUT", "/api/placement/pinned/{name}", OPERATE, 0),
          rule("DELETE", "/api/placement/pinned/{name}", OPERATE, 0),
          rule("GET", "/api/quotas", OBSERVE, 0),
          rule("PUT", "/api/quotas", ADMIN, SMALL_BODY),
          rule("DELETE", "/api/quotas", ADMIN, 0),
          rule("GET", "/api/limits", OBSERVE, 0),
          rule("PUT", "/api/limits", ADMIN, SMALL_BODY),
          rule("GET", "/api/access", ADMIN, 0),
          rule("POST", "/api/access", ADMIN, LARGE_BODY));

  /** The policy for a request to an unlisted path or method, which never reaches a handler. */
  static final RequestPolicy UNLISTED = rule("", "", ANYONE, 0);

  /** The access rule of one endpoint. */
  record Rule(String method, PathPattern path, Privilege level, boolean admitted, int maxBodyBytes)
      implements RequestPolicy {}

  private final List<Rule> rules = new ArrayList<>();

  /** Creates the table with additional routes, each of which defines its own rule. */
  AccessTable(List<Route> routes) {
    for (Route route : routes) {
      rules.add(
          new Rule(
              route.method(),
              pattern(route.path()),
              route.level(),
              route.admitted(),
              route.maxBodyBytes()));
    }
    rules.addAll(FIXED_RULES);
  }

  private static Rule rule(String method, String path, Privilege privilege, int maxBodyBytes) {
    return new Rule(method, pattern(path), privilege, /* admitted= */ false, maxBodyBytes);
  }

  private static PathPattern pattern(String path) {
    return PathPatternParser.defaultInstance.parse(path);
  }

  /** Returns the rules that match a path, one for each method. */
  List<Rule> rulesFor(PathContainer path) {
    return rules.stream().filter(rule -> rule.path.matches(path)).toList();
  }

  Stream<String> endpoints() {
    return rules.stream()
        .map(rule -> rule.method + " " + rule.path.getPatternString().replace("{*", "{"));
  }
}
