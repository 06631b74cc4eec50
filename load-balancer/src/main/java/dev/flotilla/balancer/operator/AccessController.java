package dev.flotilla.balancer.operator;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.AccessChangeException;
import dev.flotilla.balancer.access.AccessChanges;
import dev.flotilla.balancer.access.AccessControl;
import dev.flotilla.balancer.access.AccessRules;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Principal;
import dev.flotilla.balancer.access.Tokens;
import dev.flotilla.balancer.admission.AdmissionControl;
import dev.flotilla.balancer.http.HttpProblem;
import dev.flotilla.balancer.http.JsonBody;
import dev.flotilla.balancer.http.QueryString;
import dev.flotilla.balancer.http.WebRequest;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.control.secret.SecretException;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.access.v1.KeyGrant;
import dev.flotilla.proto.access.v1.KeyspaceGrant;
import dev.flotilla.proto.access.v1.Level;
import dev.flotilla.proto.access.v1.Role;
import dev.flotilla.proto.access.v1.User;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Manages users and roles. {@code GET /api/access} lists them, and {@code POST /api/access} applies
 * one change. A role's {@code level} is its privilege.
 */
@RestController
public final class AccessController {
  private static final Set<String> FIELDS =
      Set.of("user", "role", "key", "read", "write", "level", "operations-per-second");

  private final KvService service;

  private final AdmissionControl admission;

  private final AccessControl access;

  AccessController(KvService service, AdmissionControl admission) {
    this.service = service;
    this.admission = admission;
    this.access = admission.access();
  }

  // ---- changes ----

  @PostMapping("/api/access")
  CompletableFuture<ObjectNode> change(WebRequest request) {
    Changes.requireJson(request);
    Changes.requireWritableAuditLog(admission);
    Map<String, String> fields = JsonBody.strings(request.body(), Set.of("action"), FIELDS);
    String action = fields.getOrDefault("action", "");
    String user = fields.getOrDefault("user", "");
    String role = fields.getOrDefault("role", "");
    if (action.equals("test")) {
      return CompletableFuture.completedFuture(
          testPermissions(user, fields.getOrDefault("key", "")));
    }
    // An unset variable in a script must not grant all keys.
    boolean hasEmptyPrefix = "".equals(fields.get("read")) || "".equals(fields.get("write"));
    if (action.equals("grant")
        && hasEmptyPrefix
        && !QueryString.parse(request.query(), Set.of("all")).flag("all")) {
      throw HttpProblem.badRequest(
          "the prefix is empty; to grant every key, add ?all=true to the URL");
    }
    String token = access.createToken();
    ByteString hash = Tokens.hash(token);
    UnaryOperator<AccessTable> change =
        switch (action) {
          case "add-user" -> {
            User.Builder added =
                User.newBuilder()
                    .setName(user)
                    .addTokenHashes(hash)
                    .setOperationsPerSecond(
                        parseRate(fields.getOrDefault("operations-per-second", "0")));
            if (!role.isEmpty()) {
              added.addRoles(role);
            }
            yield AccessChanges.addUser(added.build());
          }
          case "add-token" -> AccessChanges.addToken(user, hash);
          case "end-old-tokens" -> AccessChanges.revokeOldTokens(user);
          case "remove-user" -> AccessChanges.removeUser(user);
          case "grant-role" -> AccessChanges.grantRole(user, role);
          case "revoke-role" -> AccessChanges.revokeRole(user, role);
          case "grant" -> AccessChanges.extendRole(role(role, fields));
          case "deny-mass-deletion" -> AccessChanges.denyMassDeletion(role, /* denied= */ true);
          case "allow-mass-deletion" -> AccessChanges.denyMassDeletion(role, /* denied= */ false);
          case "remove-role" -> AccessChanges.removeRole(role);
          case "enable" -> AccessChanges.enableOnce(hash);
          case "disable" -> AccessChanges.disable();
          default ->
              throw HttpProblem.badRequest(
                  "action must be add-user, add-token, end-old-tokens, remove-user, grant-role,"
                      + " revoke-role, grant, remove-role, deny-mass-deletion,"
                      + " allow-mass-deletion, enable, disable or test");
        };
    String subject =
        switch (action) {
          case "enable", "disable" -> "";
          case "grant", "remove-role", "deny-mass-deletion", "allow-mass-deletion" -> " " + role;
          case "grant-role", "revoke-role" -> " " + user + " " + role;
          default -> " " + user;
        };
    boolean issuesToken = Set.of("add-user", "add-token", "enable").contains(action);
    return change(request, action + subject, change, issuesToken ? token : null);
  }

  private static int parseRate(String text) {
    if (!text.matches("[0-9]{1,7}")) {
      throw HttpProblem.badRequest("operations-per-second must be 0 to 9999999; 0 = no limit");
    }
    return Integer.parseInt(text);
  }

  private static Role role(String name, Map<String, String> fields) {
    Role.Builder role = Role.newBuilder().setName(name);
    String level = fields.get("level");
    if (level != null) {
      role.setLevel(
          switch (level) {
            case "observe" -> Level.LEVEL_OBSERVE;
            case "operate" -> Level.LEVEL_OPERATE;
            case "admin" -> Level.LEVEL_ADMIN;
            default -> throw HttpProblem.badRequest("level must be observe, operate or admin");
          });
    }
    String read = fields.get("read");
    if (read != null) {
      role.addGrants(grant(read).setRead(true));
    }
    String write = fields.get("write");
    if (write != null) {
      role.addGrants(grant(write).setWrite(true));
    }
    return role.build();
  }

  /** Returns a grant on a prefix. As in etcd, the empty prefix starts at a single zero byte. */
  private static KeyGrant.Builder grant(String prefix) {
    ByteString start = ByteString.copyFromUtf8(prefix);
    return KeyGrant.newBuilder()
        .setKey(KeyInterval.firstOf(start))
        .setRangeEnd(KeyInterval.afterPrefix(start));
  }

  /** Applies and audits a change. Only this response reveals the new token, if there is one. */
  private CompletableFuture<ObjectNode> change(
      WebRequest request, String text, UnaryOperator<AccessTable> change, @Nullable String token) {
    return access
        .change(change)
        .handle((table, error) -> {
          HttpProblem problem = error == null ? null : problem(error);
          admission
              .audit()
              .logAdminAction(
                  request.caller(), "access " + text, problem == null ? "done" : problem.detail());
          if (problem != null) {
            throw problem;
          }
          return JsonBody.object()
              .put("enabled", !access.rules().isAuthDisabled())
              .put("token", token != null && isValid(token, table) ? token : null);
        });
  }

  private static boolean isValid(String token, AccessTable table) {
    ByteString hash = Tokens.hash(token);
    return table.getUsersList().stream().anyMatch(user -> user.getTokenHashesList().contains(hash));
  }

  private static HttpProblem problem(Throwable error) {
    Throwable cause =
        error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    if (cause instanceof SecretException) {
      return HttpProblem.conflict(String.valueOf(cause.getMessage()));
    }
    if (!(cause instanceof AccessChangeException refused)) {
      return HttpProblem.outcomeUnknown("the change was not confirmed: " + cause.getMessage());
    }
    return switch (refused.reason()) {
      case NO_SUCH_USER, NO_SUCH_ROLE -> HttpProblem.notFound(refused.reason().text());
      case NO_USER_NAME, NO_ROLE_NAME, PERMISSION_NOT_GIVEN ->
          HttpProblem.badRequest(refused.reason().text());
      default -> HttpProblem.conflict(refused.reason().text());
    };
  }

  // ---- queries ----

  private ObjectNode testPermissions(String name, String key) {
    AccessRules rules = access.rules();
    if (rules.user(name).isEmpty()) {
      throw HttpProblem.notFound("there is no user " + JsonBody.truncate(name));
    }
    Permissions permissions = rules.permissions(new Principal(name, Set.of(), ByteString.EMPTY));
    ByteString bytes = ByteString.copyFromUtf8(key);
    ObjectNode json = JsonBody.object().put("user", name).put("key", key);
    json.put("read", permissions.mayRead(bytes)).put("write", permissions.mayWrite(bytes));
    ArrayNode keyspaces = json.putArray("keyspaces");
    for (int group : permissions.keyspaces()) {
      Permissions there = permissions.inKeyspace(group);
      keyspaces
          .addObject()
          .put("name", keyspaceName(service, group))
          .put("read", there.mayRead(bytes))
          .put("write", there.mayWrite(bytes));
    }
    return json;
  }

  /** Returns a keyspace's name, or its id once it has been removed. */
  static String keyspaceName(KvService service, int group) {
    return service.layout().group(group).map(GroupView::name).orElse("#" + group);
  }

  @GetMapping("/api/access")
  ObjectNode list() {
    AccessTable table = access.rules().table();
    ObjectNode json = JsonBody.object().put("enabled", table.getEnabled());
    ArrayNode users = json.putArray("users");
    for (User user : table.getUsersList()) {
      ObjectNode entry = users.addObject().put("name", user.getName());
      user.getRolesList().forEach(entry.putArray("roles")::add);
      entry
          .put("tokens", user.getTokenHashesCount())
          .put("password", user.hasPassword())
          .put("operationsPerSecond", user.getOperationsPerSecond());
    }
    ArrayNode roles = json.putArray("roles");
    for (Role role : table.getRolesList()) {
      ObjectNode entry =
          roles
              .addObject()
              .put("name", role.getName())
              .put(
                  "level",
                  role.getLevel() == Level.LEVEL_UNSPECIFIED
                      ? null
                      : role.getLevel().name().replace("LEVEL_", "").toLowerCase(Locale.ROOT));
      addGrants(entry, role.getGrantsList()).put("denyMassDeletion", role.getDenyMassDeletion());
      ArrayNode keyspaces = entry.putArray("keyspaces");
      role.getKeyspaceGrantsList().stream()
          .collect(
              groupingBy(
                  grant -> keyspaceName(service, grant.getGroup()),
                  TreeMap::new,
                  mapping(KeyspaceGrant::getKeys, toList())))
          .forEach((name, grants) -> addGrants(keyspaces.addObject().put("name", name), grants));
    }
    return json;
  }

  private static ObjectNode addGrants(ObjectNode json, List<KeyGrant> grants) {
    ArrayNode read = json.putArray("read");
    ArrayNode write = json.putArray("write");
    for (KeyGrant grant : grants) {
      if (grant.getRead()) {
        read.add(formatKeys(grant));
      }
      if (grant.getWrite()) {
        write.add(formatKeys(grant));
      }
    }
    return json;
  }

  /** Formats a grant's keys, as in {@code app/*}, {@code leader} or {@code [a, c)}. */
  private static String formatKeys(KeyGrant grant) {
    ByteString start =
        grant.getKey().equals(KeyInterval.UNBOUNDED) ? ByteString.EMPTY : grant.getKey();
    if (grant.getRangeEnd().isEmpty()) {
      return start.toStringUtf8();
    }
    return KeyInterval.afterPrefix(start).equals(grant.getRangeEnd())
        ? start.toStringUtf8() + "*"
        : "[" + start.toStringUtf8() + ", " + grant.getRangeEnd().toStringUtf8() + ")";
  }
}
