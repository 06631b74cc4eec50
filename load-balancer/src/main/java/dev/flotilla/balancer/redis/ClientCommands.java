package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.LARGE_LOCAL_REPLY;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.RedisKeys;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Implements Redis's CLIENT subcommands for the connections of this balancer, as local commands.
 * Users can list and close their own connections. Listing other users' connections requires the
 * privilege {@code OBSERVE}, and closing them {@code OPERATE}.
 */
final class ClientCommands {
  private static final int MAX_NAME_BYTES = 1 << 10;
  private static final CommandFlag[] DEFAULT_FLAGS = {NOSCRIPT, LOADING, STALE};
  private static final CommandFlag[] ADMIN_FLAGS = {ADMIN, NOSCRIPT, LOADING, STALE};

  private final RedisClients clients;

  ClientCommands(RedisClients clients) {
    this.clients = clients;
  }

  void register(LocalCommands api) {
    registerCommon(api);
    api.define(
            "CLIENT|NO-TOUCH (ON | OFF)",
            "Fails while a quota evicts Redis keys, because each read then counts as a use.")
        .traits(DEFAULT_FLAGS)
        .runs(this::setNoTouch);
  }

  /** Registers the subcommands that do not concern keys. The Sentinel port offers these too. */
  void registerCommon(LocalCommands api) {
    api.table().group(CommandGroup.CONNECTION).container("CLIENT", "Manages connections.");
    api.define("CLIENT|ID", "Returns the connection's id.")
        .traits(DEFAULT_FLAGS)
        .runs((client, _) -> Reply.integer(client.id));
    api.define("CLIENT|GETNAME", "Returns the connection's name.")
        .traits(DEFAULT_FLAGS)
        .runs((client, _) -> client.name.isEmpty() ? Reply.NULL : Reply.bulk(client.name));
    api.define("CLIENT|SETNAME connection-name", "Sets the connection's name.")
        .traits(DEFAULT_FLAGS)
        .runs(ClientCommands::setName);
    api.define(
            "CLIENT|SETINFO (LIB-NAME libname | LIB-VER libver)",
            "Sets the client library's name or version.")
        .traits(DEFAULT_FLAGS)
        .runs(ClientCommands::setInfo);
    api.define(
            "CLIENT|REPLY (ON | OFF | SKIP)",
            "Turns the connection's replies on or off, or skips the next one.")
        .traits(DEFAULT_FLAGS)
        .runs(ClientCommands::setReplies);
    api.define(
            "CLIENT|NO-EVICT (ON | OFF)",
            "Makes the connection the last to be closed when memory runs out. It needs the privilege `operate`.")
        .traits(ADMIN_FLAGS)
        .runs(ClientCommands::setNoEvict);
    api.define("CLIENT|INFO", "Describes the connection.")
        .traits(DEFAULT_FLAGS)
        .runs((client, _) -> Reply.text(describe(client)));
    api.define(
            "CLIENT|LIST [TYPE (NORMAL | MASTER | REPLICA | PUBSUB)] [ID client-id [client-id ...]]",
            "Describes the connections of this balancer.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE, LARGE_LOCAL_REPLY)
        .runsAsync(this::list);
    api.define(
            "CLIENT|KILL [ip:port] [ID client-id] [TYPE (NORMAL | MASTER | REPLICA | PUBSUB)]"
                + " [USER username] [ADDR ip:port] [LADDR ip:port] [SKIPME (YES | NO)] [MAXAGE seconds]",
            "Closes connections of this balancer.")
        .arity(-3)
        .traits(ADMIN_FLAGS)
        .runsAsync(this::kill);
    api.define(
            "CLIENT|UNBLOCK client-id [TIMEOUT | ERROR]",
            "Unblocks a blocked connection of this balancer.")
        .traits(ADMIN_FLAGS)
        .runsAsync(this::unblock);
  }

  static String clientName(ByteString arg) {
    return requirePrintable(arg, "Client names");
  }

  /** Validates text that will become a field of a line of CLIENT LIST. */
  private static String requirePrintable(ByteString arg, String what) {
    if (arg.size() > MAX_NAME_BYTES) {
      throw new CommandError(
          "ERR " + what + " cannot have more than " + MAX_NAME_BYTES + " bytes.");
    }
    for (int i = 0; i < arg.size(); i++) {
      if (arg.byteAt(i) < '!' || arg.byteAt(i) > '~') {
        throw new CommandError(
            "ERR " + what + " cannot contain spaces, newlines or special characters.");
      }
    }
    return arg.toStringUtf8();
  }

  private static Reply setName(RedisClient client, List<ByteString> args) {
    client.name = clientName(args.get(2));
    return Reply.OK;
  }

  private static Reply setInfo(RedisClient client, List<ByteString> args) {
    switch (Arguments.keyword(args.get(2))) {
      case "LIB-NAME" -> client.library = requirePrintable(args.get(3), "lib-name");
      case "LIB-VER" -> client.libraryVersion = requirePrintable(args.get(3), "lib-ver");
      default -> throw Errors.quoting("ERR Unrecognized option '", args.get(2), "'");
    }
    return Reply.OK;
  }

  private static Reply setReplies(RedisClient client, List<ByteString> args) {
    switch (Arguments.keyword(args.get(2))) {
      case "ON" -> client.setReplies(true);
      case "OFF" -> client.setReplies(false);
      case "SKIP" -> client.skipNextReply();
      default -> throw Errors.syntax();
    }
    return Reply.OK;
  }

  private static Reply setNoEvict(RedisClient client, List<ByteString> args) {
    boolean on = isOn(args.get(2));
    // NO-EVICT is privileged, because other users' connections would be closed instead when memory
    // runs out.
    if (on && !client.identity.hasPrivilege(Privilege.OPERATE)) {
      throw new CommandError(
          "NOPERM this user has no permissions to run the 'client|no-evict' command");
    }
    client.noEvict = on;
    return Reply.OK;
  }

  private Reply setNoTouch(RedisClient client, List<ByteString> args) {
    boolean on = isOn(args.get(2));
    // A quota may evict the least recently used Redis keys, and every read then counts as a use.
    if (on && clients.host().quotas().evictsAnyUnder(RedisKeys.ROOT)) {
      throw new CommandError("ERR a quota evicts keys here, and counts every read as a use");
    }
    client.noTouch = on;
    return Reply.OK;
  }

  private static boolean isOn(ByteString arg) {
    return switch (Arguments.keyword(arg)) {
      case "ON" -> true;
      case "OFF" -> false;
      default -> throw Errors.syntax();
    };
  }

  private String describe(RedisClient client) {
    long now = clients.host().nanoTime();
    ClientConnection connection = client.connection;
    Subscriber.Counts subscriptions = client.subscriptions();
    int queued = client.session.queuedInMulti();
    // endMonitor is set only while the client is in MONITOR mode.
    String flags =
        (client.endMonitor != null ? "O" : "")
            + (client.isSubscriber() ? "P" : "")
            + (queued >= 0 ? "x" : "")
            + (connection.isBlocked() ? "b" : "")
            + TrackingCommands.flagsOf(client)
            + (client.noEvict ? "e" : "")
            + (client.noTouch ? "T" : "");
    CommandSpec last = client.lastCommand;
    // Libraries parse these fields by name, and some fail if one of Redis's is missing.
    return new StringJoiner(" ", "", "\n")
        .add("id=" + client.id)
        .add("addr=" + client.address())
        .add("laddr=" + client.localAddress())
        .add("fd=-1")
        .add("name=" + client.name)
        .add("age=" + TimeUnit.NANOSECONDS.toSeconds(now - client.connectedNanos))
        .add("idle=" + TimeUnit.NANOSECONDS.toSeconds(now - client.lastActiveNanos))
        .add("flags=" + (flags.isEmpty() ? "N" : flags))
        .add("db=" + client.session.database())
        .add("sub=" + subscriptions.channels())
        .add("psub=" + subscriptions.patterns())
        .add("ssub=" + subscriptions.shardedChannels())
        .add("multi=" + queued)
        .add("qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0")
        .add("omem=" + connection.unreadBytes())
        .add("tot-mem=" + connection.memoryBytes())
        .add("events=r")
        .add("cmd=" + (last == null ? "NULL" : last.name()))
        .add("user=" + client.identity.user().replaceAll("\\s", "_"))
        .add("redir=" + TrackingCommands.redirectOf(client))
        .add("resp=" + client.version.number())
        .add("lib-name=" + client.library)
        .add("lib-ver=" + client.libraryVersion)
        .toString();
  }

  private CompletableFuture<Reply> list(RedisClient caller, List<ByteString> args) {
    Predicate<RedisClient> selector = _ -> true;
    if (args.size() == 4 && Arguments.is(args.get(2), "TYPE")) {
      selector = ofType(args.get(3));
    } else if (args.size() > 3 && Arguments.is(args.get(2), "ID")) {
      Set<Long> ids = new HashSet<>();
      for (ByteString id : args.subList(3, args.size())) {
        ids.add(Arguments.integer(id, "ERR Invalid client ID"));
      }
      selector = client -> ids.contains(client.id);
    } else if (args.size() > 2) {
      throw Errors.syntax();
    }
    Predicate<RedisClient> listed = accessibleTo(caller, Privilege.OBSERVE).and(selector);
    return clients
        .<String>collect(client -> listed.test(client) ? describe(client) : null)
        .thenApply(lines -> Reply.text(String.join("", lines)));
  }

  /**
   * Returns a filter for the connections that the caller may access, which needs {@code forOthers}
   * for other users'. It runs on other event loops, so it captures values instead of the caller.
   */
  private static Predicate<RedisClient> accessibleTo(RedisClient caller, Privilege forOthers) {
    boolean all = caller.identity.hasPrivilege(forOthers);
    String login = caller.identity.principalName();
    boolean atSentinel = caller.port == PortKind.SENTINEL;
    return client ->
        (client.port == PortKind.SENTINEL) == atSentinel
            && (all || Objects.equals(client.identity.principalName(), login));
  }

  private static Predicate<RedisClient> ofType(ByteString type) {
    return switch (Arguments.keyword(type)) {
      case "NORMAL" -> client -> !client.isSubscriber();
      case "PUBSUB" -> RedisClient::isSubscriber;
      case "MASTER", "SLAVE", "REPLICA" -> _ -> false;
      default -> throw Errors.quoting("ERR Unknown client type '", type, "'");
    };
  }

  private CompletableFuture<Reply> unblock(RedisClient caller, List<ByteString> args) {
    if (args.size() > 4) {
      throw Errors.subcommandSyntax(args);
    }
    String reason = args.size() == 4 ? Arguments.keyword(args.get(3)) : "TIMEOUT";
    if (!reason.equals("TIMEOUT") && !reason.equals("ERROR")) {
      throw new CommandError("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    }
    long id = Arguments.integer(args.get(2));
    Predicate<RedisClient> reachable = accessibleTo(caller, Privilege.OPERATE);
    return clients
        .<Boolean>collect(client ->
            client.id == id && reachable.test(client)
                ? client.session.unblock(reason.equals("ERROR"))
                : null)
        .thenApply(unblocked -> Reply.flag(unblocked.contains(true)));
  }

  private CompletableFuture<Reply> kill(RedisClient caller, List<ByteString> args) {
    if (args.size() > 3) {
      return kill(caller, filter(caller, args)).thenApply(Reply::integer);
    }
    String address = args.get(2).toStringUtf8();
    return kill(caller, client -> client.address().equals(address))
        .thenApply(killed -> killed == 0 ? Reply.error("ERR No such client") : Reply.OK);
  }

  private Predicate<RedisClient> filter(RedisClient caller, List<ByteString> args) {
    if (args.size() % 2 != 0) {
      throw Errors.syntax();
    }
    // As in Redis, the last occurrence of a repeated option wins.
    Map<String, Predicate<RedisClient>> filters = new HashMap<>();
    filters.put("SKIPME", client -> client != caller);
    Options options = new Options(args, 2);
    while (options.hasNext()) {
      String option = options.keyword();
      filters.put(option, filter(caller, option, options.next()));
    }
    return client -> filters.values().stream().allMatch(filter -> filter.test(client));
  }

  private Predicate<RedisClient> filter(RedisClient caller, String option, ByteString value) {
    String text = value.toStringUtf8();
    return switch (option) {
      case "ID" -> {
        long id =
            Arguments.integer(value, 1, Long.MAX_VALUE, "ERR client-id should be greater than 0");
        yield client -> client.id == id;
      }
      case "MAXAGE" -> {
        long seconds = Arguments.integer(value, "ERR maxage is not an integer or out of range");
        if (seconds <= 0) {
          throw new CommandError("ERR maxage should be greater than 0");
        }
        long now = clients.host().nanoTime();
        yield client -> TimeUnit.NANOSECONDS.toSeconds(now - client.connectedNanos) >= seconds;
      }
      case "TYPE" -> ofType(value);
      case "ADDR" -> client -> client.address().equals(text);
      case "LADDR" -> client -> client.localAddress().equals(text);
      case "USER" -> client -> client.identity.user().equals(text);
      case "SKIPME" ->
          switch (Arguments.keyword(value)) {
            case "YES" -> client -> client != caller;
            case "NO" -> _ -> true;
            default -> throw Errors.syntax();
          };
      default -> throw Errors.syntax();
    };
  }

  private CompletableFuture<Integer> kill(RedisClient caller, Predicate<RedisClient> selector) {
    Permit permit = caller.identity.permit();
    if (permit.audit().mustRejectActions()) {
      throw new CommandError("TRYAGAIN the audit log cannot be written");
    }
    Predicate<RedisClient> shouldKill = accessibleTo(caller, Privilege.OPERATE).and(selector);
    return clients
        .<Boolean>collect(client -> {
          if (!shouldKill.test(client)) {
            return null;
          }
          if (client == caller) {
            client.quitsAfterReply = true;
          } else {
            client.connection.close(null);
          }
          return true;
        })
        .thenApply(killed -> {
          if (!killed.isEmpty()) {
            permit
                .audit()
                .logAdminAction(permit.caller(), "redis client kill", "closed " + killed.size());
          }
          return killed.size();
        });
  }
}
