package dev.flotilla.balancer.operator;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.http.DashboardLogin;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.range.KeyInterval;
import java.security.SecureRandom;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Begins and ends a {@link DashboardLogin}, and tells the page who its user is. */
@RestController
@RequestMapping("/api/log-in")
public final class LogInController {
  private final KvService service;
  private final AdmissionControl admission;
  private final SecureRandom random = new SecureRandom();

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
    if (admission.access().identify(admission.access().rules(), token).isEmpty()) {
      admission.audit().logFailedLogin(request.caller(), "unknown token");
      throw HttpProblem.unauthenticated("unknown token");
    }
    DashboardLogin login = DashboardLogin.of(token, random);
    return ResponseEntity.noContent()
        .header(
            HttpHeaders.SET_COOKIE, DashboardLogin.cookie(login.key(), request.header("Origin")))
        .header(DashboardLogin.HEADER, login.encryptedToken())
        .build();
  }

  @DeleteMapping
  ResponseEntity<Void> logOut(WebRequest request) {
    return ResponseEntity.noContent()
        .header(HttpHeaders.SET_COOKIE, DashboardLogin.cookie(null, request.header("Origin")))
        .build();
  }
}
