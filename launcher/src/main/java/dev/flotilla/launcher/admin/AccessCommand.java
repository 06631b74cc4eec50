package dev.flotilla.launcher.admin;

import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.ClusterConnection;
import dev.flotilla.launcher.connect.ClusterOptions;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Implements {@code flotilla access}, which manages users, roles and tokens. */
@Command(
    name = "access",
    description = {
      "Shows and changes who may read and write which keys.",
      "Changes reach all balancers within moments.",
      "",
      "A role grants access to key prefixes; a user has roles and a token. Until access control",
      "is enabled, all requests are allowed."
    },
    commandListHeading = "%nTo change them:%n",
    footer = {
      "  flotilla access enable                           requires tokens from now on; prints root's token",
      "  export FLOTILLA_TOKEN=...",
      "  flotilla access grant shop --read shop/ --write shop/orders/",
      "  flotilla access add-user ann --role shop         prints her token",
      "  flotilla access test ann shop/orders/7           read: yes, write: yes"
    })
public final class AccessCommand implements Callable<Integer> {
  private static final String PATH = "/api/access";

  @Mixin private ClientOptions options = new ClientOptions();

  private final Terminal terminal;

  public AccessCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    return list(options);
  }

  @Command(name = "list", description = "The same as flotilla access.")
  int list(@Mixin ClientOptions options) {
    JsonNode accessRules = options.client().get(PATH);
    Table users = new Table("USER", "ROLES", ">TOKENS", "PASSWORD", ">OPS/S");
    for (JsonNode user : accessRules.path("users")) {
      int rate = user.path("operationsPerSecond").asInt(0);
      users.row(
          user.path("name").asString(""),
          joinWithSpaces(user.path("roles")),
          user.path("tokens").asLong(0),
          user.path("password").asBoolean(false) ? "yes" : "",
          rate == 0 ? "" : Integer.toString(rate));
    }
    Table roles = new Table("ROLE", "LEVEL", "READ", "WRITE", "DENIED", "KEYSPACE");
    for (JsonNode role : accessRules.path("roles")) {
      roles.row(
          role.path("name").asString(""),
          role.path("level").asString(""),
          joinWithSpaces(role.path("read")),
          joinWithSpaces(role.path("write")),
          role.path("denyMassDeletion").asBoolean(false) ? "mass-deletion" : "",
          "");
      for (JsonNode keyspace : role.path("keyspaces")) {
        roles.row(
            role.path("name").asString(""),
            "",
            joinWithSpaces(keyspace.path("read")),
            joinWithSpaces(keyspace.path("write")),
            "",
            keyspace.path("name").asString(""));
      }
    }
    String state =
        accessRules.path("enabled").asBoolean(false)
            ? "Access is enabled."
            : terminal.yellow("Access is not enabled: everybody may do everything.");
    options.print(terminal, accessRules, state, "", users.text(terminal), "", roles.text(terminal));
    return ExitCode.DONE;
  }

  private static String joinWithSpaces(JsonNode list) {
    return list.valueStream().map(element -> element.asString("")).collect(Collectors.joining(" "));
  }

  @Command(
      name = "enable",
      description = {
        "Requires a token for all requests, and prints one for the superuser root.",
        "If access is enabled already, nothing changes. If root's token is lost, see flotilla access recover."
      })
  int enable(@Mixin ClientOptions options) {
    return change(options, "Access is enabled.", Json.object("action", "enable"));
  }

  @Command(
      name = "recover",
      description = {
        "Prints a new token for root when all its tokens are lost, and enables access control.",
        "It needs no token: it connects to the nodes, with the admin certificate or the cluster's secret."
      })
  int recover(@Mixin ClusterOptions options) {
    try (ClusterConnection cluster =
        options.connect(Duration.ofSeconds(3), /* stateHash= */ false)) {
      String token = AccessRecovery.newRootToken(cluster, terminal::printErr);
      options.print(
          terminal,
          Json.object("enabled", true, "token", token),
          "root has a new token, which is shown only now:",
          "  export FLOTILLA_TOKEN=" + token,
          "To end the lost one: flotilla access end-old-tokens root");
      return ExitCode.DONE;
    }
  }

  @Command(name = "disable", description = "Turns access control off.")
  int disable(@Mixin ClientOptions options) {
    return change(options, "Access is disabled.", Json.object("action", "disable"));
  }

  @Command(name = "add-user", description = "Adds a user and prints the token.")
  int addUser(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "USER", description = "The new user's name.") String user,
      @Option(names = "--role", paramLabel = "ROLE", description = "The user's first role.")
          @Nullable String role,
      @Option(
              names = "--max-rate",
              paramLabel = "N",
              defaultValue = "0",
              description = "Rate limit in operations per second. Default: no limit.")
          int rate) {
    Map<String, @Nullable Object> fields =
        Json.object("action", "add-user", "user", user, "role", role);
    fields.put("operations-per-second", Integer.toString(rate));
    return change(options, "Added " + user + ".", fields);
  }

  @Command(
      name = "add-token",
      description = "Issues a new token. The previous one stays valid; older ones are revoked.")
  int addToken(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "USER", description = "The user's name.") String user) {
    return change(
        options, user + " has another token.", Json.object("action", "add-token", "user", user));
  }

  @Command(name = "end-old-tokens", description = "Revokes all but a user's newest token.")
  int endOldTokens(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "USER", description = "The user's name.") String user) {
    return change(
        options,
        user + " has one token left.",
        Json.object("action", "end-old-tokens", "user", user));
  }

  @Command(
      name = "remove-user",
      description = "Removes a user. Open connections lose their permissions.")
  int removeUser(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "USER", description = "The user's name.") String user) {
    return change(
        options, "Removed " + user + ".", Json.object("action", "remove-user", "user", user));
  }

  @Command(name = "grant-role", description = "Grants a role to a user.")
  int grantRole(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "USER", description = "The user's name.") String user,
      @Parameters(paramLabel = "ROLE", description = "The role's name.") String role) {
    return change(
        options,
        user + " has the role " + role + ".",
        Json.object("action", "grant-role", "user", user, "role", role));
  }

  @Command(name = "revoke-role", description = "Revokes a role from a user.")
  int revokeRole(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "USER", description = "The user's name.") String user,
      @Parameters(paramLabel = "ROLE", description = "The role's name.") String role) {
    return change(
        options,
        user + " no longer has the role " + role + ".",
        Json.object("action", "revoke-role", "user", user, "role", role));
  }

  @Command(
      name = "grant",
      description = "Grants permissions to a role, creating the role if needed.")
  int grant(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "ROLE", description = "The role's name.") String role,
      @Option(
              names = "--read",
              paramLabel = "PREFIX",
              description = "Allows reading keys with this prefix.")
          @Nullable String read,
      @Option(
              names = "--write",
              paramLabel = "PREFIX",
              description =
                  "Allows writing keys with this prefix. Conditional writes also need --read.")
          @Nullable String write,
      @Option(names = "--read-all", description = "Allows reading all keys.") boolean readAll,
      @Option(names = "--write-all", description = "Allows writing all keys.") boolean writeAll,
      @Option(
              names = "--level",
              paramLabel = "LEVEL",
              description =
                  "The privilege level. observe: status and metrics. operate: also changes of groups, nodes and leaders, fault injection and compaction. admin: everything.")
          @Nullable String level) {
    Map<String, @Nullable Object> fields =
        Json.object(
            "action",
            "grant",
            "role",
            role,
            "read",
            prefix("--read", read, readAll),
            "write",
            prefix("--write", write, writeAll),
            "level",
            level);
    return change(options, "The role " + role + " has more rights.", fields);
  }

  private static @Nullable String prefix(String option, @Nullable String prefix, boolean all) {
    if (all && prefix != null) {
      throw CommandFailure.usage("%1$s and %1$s-all exclude each other.".formatted(option), "");
    }
    return all ? "" : prefix;
  }

  @Command(
      name = "deny-mass-deletion",
      description = {
        "Denies a role's users flushes, deletes by prefix and range deletes.",
        "The denial overrides their other roles. They can still delete keys by name."
      })
  int denyMassDeletion(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "ROLE", description = "The role's name.") String role) {
    JsonNode response = send(options, Json.object("action", "deny-mass-deletion", "role", role));
    options.print(terminal, response, "The role " + role + " is denied mass deletion.");
    if (!response.path("enabled").asBoolean(false)) {
      terminal.printErr("note: this has no effect until you run flotilla access enable.");
    }
    return ExitCode.DONE;
  }

  @Command(name = "allow-mass-deletion", description = "Reverts deny-mass-deletion.")
  int allowMassDeletion(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "ROLE", description = "The role's name.") String role) {
    return change(
        options,
        "The role " + role + " is no longer denied mass deletion.",
        Json.object("action", "allow-mass-deletion", "role", role));
  }

  @Command(name = "remove-role", description = "Removes a role, also from all users.")
  int removeRole(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "ROLE", description = "The role's name.") String role) {
    return change(
        options, "Removed " + role + ".", Json.object("action", "remove-role", "role", role));
  }

  @Command(name = "test", description = "Shows what a user may do with a key.")
  int test(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "USER", description = "The user's name.") String user,
      @Parameters(paramLabel = "KEY", description = "The key.") String key) {
    JsonNode response = send(options, Json.object("action", "test", "user", user, "key", key));
    List<String> lines = new ArrayList<>(List.of(rights(response)));
    for (JsonNode keyspace : response.path("keyspaces")) {
      lines.add("in the keyspace " + keyspace.path("name").asString("") + ": " + rights(keyspace));
    }
    options.print(terminal, response, lines.toArray(String[]::new));
    return ExitCode.DONE;
  }

  private static String rights(JsonNode tested) {
    String read = tested.path("read").asBoolean(false) ? "yes" : "no";
    String write = tested.path("write").asBoolean(false) ? "yes" : "no";
    return "read: " + read + ", write: " + write;
  }

  private int change(
      ClientOptions options, String successMessage, Map<String, @Nullable Object> fields) {
    JsonNode response = send(options, fields);
    String token = response.path("token").asString("");
    String tokenNotice =
        " The token is shown only now:%n  export FLOTILLA_TOKEN=%s".formatted(token);
    options.print(
        terminal, response, token.isEmpty() ? successMessage : successMessage + tokenNotice);
    return ExitCode.DONE;
  }

  private static JsonNode send(ClientOptions options, Map<String, @Nullable Object> fields) {
    fields.values().removeIf(Objects::isNull); // Omits the options that were not given.
    boolean grantsAll = "".equals(fields.get("read")) || "".equals(fields.get("write"));
    HttpApi.Response reply = options.client().post(grantsAll ? PATH + "?all=true" : PATH, fields);
    if (reply.status() != 200) {
      throw new CommandFailure(
          reply.status() == 404 ? ExitCode.NOT_FOUND : ExitCode.FAILED,
          reply.detail(),
          reply.status() == 401 ? HttpApi.LOGIN_ADVICE : "flotilla access lists users and roles.");
    }
    return reply.document();
  }
}
