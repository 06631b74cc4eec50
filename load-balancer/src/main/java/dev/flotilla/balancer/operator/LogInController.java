package dev.flotilla.balancer.operator;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.range.KeyInterval;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Handles the dashboard's login and logout. The token is stored in an HttpOnly, SameSite cookie, so
 * it never appears in a URL or a page.
 */
@RestController
@RequestMapping("/api/log-in")
public final class LogInController {
  private final KvService service;
  private final AdmissionControl admission;

  LogInController(KvService service, AdmissionControl admission) {
    this.service = service;
    this.admission = admission;
  }

  /** Returns the user, who is null without authentication, with its privilege and key ranges. */
  @GetMapping
  ObjectNode currentUser(WebRequest request) {
    Principal principal = request.caller().principal();
    Permissions permissions = request.permit().permissions();
    ObjectNode json =
        JsonBody.object()
            .put("user", principal == null ? null : principal.user())
            .put("level", permissions.level().name().toLowerCase(Locale.ROOT));
    describe(permissions, json);
    ArrayNode keyspaces = json.putArray("keyspaces");
    for (int group : permissions.keyspaces()) {
      String name = AccessController.keyspaceName(service, group);
      describe(permissions.inKeyspace(group), keyspaces.addObject().put("name", name));
    }
    return json;
  }

  private static void describe(Permissions permissions, ObjectNode json) {
    describe(permissions.readable(), json.putArray("readable"));
    describe(permissions.writable(), json.putArray("writable"));
  }

  private static void describe(List<KeyInterval> ranges, ArrayNode json) {
    for (KeyInterval range : ranges) {
      ByteString end = range.end();
      json.addObject()
          .put("startBase64", range.start().toByteArray())
          .put("endBase64", end == null ? null : end.toByteArray());
    }
  }

  @PostMapping
  ResponseEntity<Void> logIn(WebRequest request) {
    Changes.requireJson(request);
    String token =
        JsonBody.strings(request.body(), Set.of("token"), Set.of())
            .getOrDefault("token", "")
            .strip();
    CompletableFuture<Void> jwtKeys = admission.access().awaitJwtKeys(token);
    if (jwtKeys != null) {
      jwtKeys.join(); // fetching the JWT signing keys has its own timeout
    }
    // Other characters, such as a semicolon, would end the cookie's value.
    boolean valid =
        token.matches("[A-Za-z0-9._-]+")
            && admission.access().identify(admission.access().rules(), token).isPresent();
    if (!valid) {
      admission.audit().logFailedLogin(request.caller(), "unknown token");
      throw HttpProblem.unauthenticated("unknown token");
    }
    return cookie(request, token);
  }

  @DeleteMapping
  ResponseEntity<Void> logOut(WebRequest request) {
    return cookie(request, "; Max-Age=0");
  }

  private static ResponseEntity<Void> cookie(WebRequest request, String value) {
    // The Origin header shows whether the browser loaded the page over HTTPS.
    boolean https = String.valueOf(request.header("Origin")).startsWith("https:");
    return ResponseEntity.noContent()
        .header(
            "Set-Cookie",
            WebRequest.TOKEN_COOKIE
                + "="
                + value
                + "; Path=/; HttpOnly; SameSite=Strict"
                + (https ? "; Secure" : ""))
        .build();
  }
}
