package dev.flotilla.balancer.api;

import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.gate.Gate;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.Routes.Route;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.balancer.http.WebResponse;
import java.util.List;
import java.util.Set;

/**
 * Login for the dashboard. The token is stored in an HttpOnly, SameSite cookie, so it never appears
 * in a URL or a page.
 */
final class LogInApi {
  private static final String PATH = "/api/log-in";
  private static final int MAX_BODY_BYTES = 4_096;

  private final Gate gate;

  LogInApi(Gate gate) {
    this.gate = gate;
  }

  List<Route> routes() {
    return List.of(
        Route.page(PATH, LogInApi::currentUser).withLevel(Level.USER),
        Route.operator("POST", PATH, MAX_BODY_BYTES, this::logIn).withLevel(Level.ANYONE),
        Route.operator("DELETE", PATH, 0, LogInApi::logOut).withLevel(Level.ANYONE));
  }

  /** Returns the current user; null when authentication is disabled. */
  private static WebResponse currentUser(WebRequest request) {
    Principal principal = request.caller().principal();
    return WebResponse.json(
        200, JsonBody.object().put("user", principal == null ? null : principal.user()));
  }

  private WebResponse logIn(WebRequest request) {
    OperatorApi.requireJson(request);
    String token =
        JsonBody.strings(request.body(), Set.of("token"), Set.of())
            .getOrDefault("token", "")
            .strip();
    // Other characters, such as a semicolon, would end the cookie's value.
    boolean known =
        token.matches("[A-Za-z0-9._-]+")
            && gate.access().identify(gate.access().rules(), token).isPresent();
    if (!known) {
      gate.audit().logInRefused(request.caller(), "unknown token");
      throw HttpProblem.unauthenticated("unknown token");
    }
    return cookie(request, token);
  }

  private static WebResponse logOut(WebRequest request) {
    return cookie(request, "; Max-Age=0");
  }

  private static WebResponse cookie(WebRequest request, String value) {
    // The Origin header shows whether the browser loaded the page over HTTPS.
    boolean https = String.valueOf(request.header("Origin")).startsWith("https:");
    return new WebResponse(204)
        .header(
            "Set-Cookie",
            WebRequest.TOKEN_COOKIE
                + "="
                + value
                + "; Path=/; HttpOnly; SameSite=Strict"
                + (https ? "; Secure" : ""));
  }
}
