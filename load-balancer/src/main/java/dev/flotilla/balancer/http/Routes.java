package dev.flotilla.balancer.http;

import dev.flotilla.balancer.access.Privilege;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** An immutable routing table of HTTP handlers, keyed by path and method. */
public final class Routes {
  private final List<Route> all;
  private final Map<String, Map<String, Route>> byPath = new HashMap<>();

  /** The routes whose path ends in a variable, keyed by the fixed prefix, longest first. */
  private final Map<String, Map<String, Route>> byPrefix =
      new TreeMap<>(Comparator.comparingInt(String::length).reversed().thenComparing(path -> path));

  /** Converts failures of requests without a route into responses. */
  private final Function<HttpProblem, WebResponse> errors;

  private final Route unknown;

  public Routes(List<Route> routes) {
    this(routes, WebResponse::problem);
  }

  public Routes(List<Route> routes, Function<HttpProblem, WebResponse> errors) {
    this.errors = errors;
    this.unknown =
        fallbackRoute(_ -> {
          throw HttpProblem.noSuchPath();
        });
    this.all = List.copyOf(routes);
    for (Route route : all) {
      int variable = route.path().indexOf('{');
      Map<String, Map<String, Route>> table = variable < 0 ? byPath : byPrefix;
      table
          .computeIfAbsent(
              variable < 0 ? route.path() : route.path().substring(0, variable),
              path -> new LinkedHashMap<>())
          .put(route.method(), route);
    }
  }

  public List<Route> all() {
    return all;
  }

  /** Whether any method is served at this path. */
  public boolean has(String path) {
    return methods(path) != null;
  }

  /** Returns a request's route. An unknown path or method gets one that responds with an error. */
  Route find(String method, String path) {
    Map<String, Route> methods = methods(path);
    if (methods == null) {
      return unknown;
    }
    Route route = methods.get(method);
    if (route == null && method.equals("HEAD")) {
      route = methods.get("GET");
    }
    return route == null
        ? unsupportedMethodRoute(method, String.join(", ", methods.keySet()))
        : route;
  }

  /** The fallback route, which returns 404. */
  Route unknown() {
    return unknown;
  }

  private Route fallbackRoute(Handler.Blocking handler) {
    return new Route("GET", "", 0, /* admitted= */ false, Privilege.ANYONE, handler, errors);
  }

  private @Nullable Map<String, Route> methods(String path) {
    Map<String, Route> methods = byPath.get(path);
    if (methods != null) {
      return methods;
    }
    for (Map.Entry<String, Map<String, Route>> prefix : byPrefix.entrySet()) {
      if (path.startsWith(prefix.getKey())) {
        return prefix.getValue();
      }
    }
    return byPath.get(normalize(path));
  }

  /**
   * Percent-decodes the path and strips its parameters, so that {@code /r%65quest;a=b} becomes
   * {@code /request}. A plus sign is not decoded as a space.
   */
  private static String normalize(String path) {
    int end = path.indexOf(';');
    byte[] bytes = (end < 0 ? path : path.substring(0, end)).getBytes(StandardCharsets.ISO_8859_1);
    try {
      return new String(
          PercentCoding.decode(bytes, 0, bytes.length, /* plusIsSpace= */ false),
          StandardCharsets.UTF_8);
    } catch (HttpProblem e) {
      return path; // badly encoded: matches no route
    }
  }

  private Route unsupportedMethodRoute(String method, String allowed) {
    return fallbackRoute(_ ->
        (method.equals("OPTIONS")
                ? new WebResponse(204)
                : errors.apply(HttpProblem.methodNotAllowed(method)))
            .header("Allow", allowed));
  }

  /**
   * A handler for one method and path.
   *
   * @param path ends in {@code /{name}} if any text may follow, including slashes
   * @param errors converts a failure into a response
   */
  public record Route(
      String method,
      String path,
      int maxBodyBytes,
      boolean admitted,
      Privilege level,
      Handler handler,
      Function<HttpProblem, WebResponse> errors,
      Function<WebRequest, String> destination,
      ToLongFunction<WebRequest> memoryTimeoutNanos)
      implements RequestPolicy {

    public Route(
        String method,
        String path,
        int maxBodyBytes,
        boolean admitted,
        Privilege level,
        Handler handler,
        Function<HttpProblem, WebResponse> errors) {
      this(
          method,
          path,
          maxBodyBytes,
          admitted,
          level,
          handler,
          errors,
          _ -> path,
          WebRequest::validTimeoutNanos);
    }

    /** A route that reads or changes data. */
    public static Route data(String method, String path, int maxBodyBytes, Handler.Async handler) {
      return new Route(
          method,
          path,
          maxBodyBytes,
          /* admitted= */ true,
          Privilege.USER,
          handler,
          WebResponse::problem);
    }

    /** A route that reads or changes data and blocks. */
    public static Route data(
        String method, String path, int maxBodyBytes, Handler.Blocking handler) {
      return new Route(
          method,
          path,
          maxBodyBytes,
          /* admitted= */ true,
          Privilege.USER,
          handler,
          WebResponse::problem);
    }

    /** Returns a read-only route for operators, which is served even under overload. */
    public static Route operatorGet(String path, Handler.Blocking handler) {
      return new Route(
          "GET", path, 0, /* admitted= */ false, Privilege.OBSERVE, handler, WebResponse::problem);
    }

    public Route withPrivilege(Privilege needed) {
      return new Route(
          method,
          path,
          maxBodyBytes,
          admitted,
          needed,
          handler,
          errors,
          destination,
          memoryTimeoutNanos);
    }

    public Route withErrors(Function<HttpProblem, WebResponse> format) {
      return new Route(
          method,
          path,
          maxBodyBytes,
          admitted,
          level,
          handler,
          format,
          destination,
          memoryTimeoutNanos);
    }

    public Route withDestination(Function<WebRequest, String> name) {
      return new Route(
          method, path, maxBodyBytes, admitted, level, handler, errors, name, memoryTimeoutNanos);
    }

    public Route withMemoryTimeout(ToLongFunction<WebRequest> nanos) {
      return new Route(
          method, path, maxBodyBytes, admitted, level, handler, errors, destination, nanos);
    }
  }
}
