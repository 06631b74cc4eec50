package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.CHANGES_CONNECTION;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.NOT_QUEUED_IN_MULTI;
import static dev.flotilla.redis.command.CommandFlag.NO_AUTH;
import static dev.flotilla.redis.command.CommandFlag.RUNS_LOCALLY;
import static dev.flotilla.redis.command.CommandFlag.RUNS_WHILE_SUBSCRIBED;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.MultiRule;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.CommandError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implements the Redis commands that set up, test and close a connection, such as HELLO. */
final class ConnectionCommands {
  private static final Reply PONG = Reply.status("PONG");

  /** Redis's own flags, and {@code CHANGES_CONNECTION}. */
  private static final CommandFlag[] HANDSHAKE_FLAGS = {
    NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, CHANGES_CONNECTION
  };

  private record Login(@Nullable String user, ByteString password) {}

  private ConnectionCommands() {}

  static void register(LocalCommands api) {
    CommandTable.Builder table = api.table().group(CommandGroup.CONNECTION);
    // Scripts cannot call local commands, so PING, ECHO and TIME are added
    // directly to the table.
    table
        .define("PING [message]", "Returns PONG, or the message.")
        .traits(FAST, RUNS_LOCALLY, SessionAction.PING)
        .runs((_, args) -> ping(args));
    table
        .define("ECHO message", "Returns the message.")
        .traits(LOADING, STALE, FAST, RUNS_LOCALLY)
        .runs((_, args) -> Reply.bulk(args.get(1)));
    registerHandshake(api);
    // The key statistics of valkey-cli, such as --bigkeys, begin with READONLY.
    api.define("READONLY", "Does nothing: every connection reads the newest state, and may write.")
        .traits(LOADING, STALE, FAST)
        .runs((_, _) -> Reply.OK);
    api.define("READWRITE", "Does nothing, like READONLY.")
        .traits(LOADING, STALE, FAST)
        .runs((_, _) -> Reply.OK);
    table.group(CommandGroup.SERVER);
    table
        .define("TIME", "Returns the time in seconds and microseconds.")
        .traits(LOADING, STALE, FAST)
        .runs((context, _) -> time(context.now()));
    registerAcl(api);
  }

  static void registerAcl(LocalCommands api) {
    api.table().group(CommandGroup.SERVER).container("ACL", "Tells who a connection is.");
    api.define("ACL|WHOAMI", "Returns the connection's user.")
        .traits(NOSCRIPT, LOADING, STALE)
        .runs((client, _) -> Reply.bulk(client.identity.user()));
  }

  /** Adds the commands that are also served on the balancer's port that emulates Redis Sentinel. */
  static void registerHandshake(LocalCommands api) {
    api.define(
            "AUTH [username] password",
            "Authenticates the connection, with a token as the password.")
        .traits(HANDSHAKE_FLAGS)
        .traits(MultiRule.AFTER_KEYS)
        .runsAsync(ConnectionCommands::auth);
    api.define(
            "HELLO [protover [AUTH username password] [SETNAME clientname]]",
            "Chooses RESP2 or RESP3, and describes the server.")
        .traits(HANDSHAKE_FLAGS)
        .traits(new MultiRule(MultiRule.Kind.ALONE, args -> args.size() > 1))
        .runsAsync(ConnectionCommands::hello);
    api.define("QUIT", "Closes the connection.")
        .arity(-1)
        .traits(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, NOT_QUEUED_IN_MULTI, RUNS_WHILE_SUBSCRIBED)
        .runs((client, _) -> quit(client));
    api.define("RESET", "Resets the connection's state.")
        .traits(NOSCRIPT, LOADING, STALE, FAST, NO_AUTH)
        .traits(CHANGES_CONNECTION, NOT_QUEUED_IN_MULTI, RUNS_WHILE_SUBSCRIBED)
        .runsAsync((client, _) -> reset(client));
  }

  static Reply ping(List<ByteString> args) {
    if (args.size() > 2) {
      throw Errors.arity("ping");
    }
    return args.size() == 1 ? PONG : Reply.bulk(args.get(1));
  }

  private static Reply time(long millis) {
    return Reply.array(
        Reply.bulk(Integers.format(millis / 1_000)),
        Reply.bulk(Integers.format(millis % 1_000 * 1_000)));
  }

  private static Reply quit(RedisClient client) {
    client.quitsAfterReply = true;
    return Reply.OK;
  }

  private static CompletableFuture<Reply> reset(RedisClient client) {
    return client.endSubscriptionsBy(client::reset).thenApply(_ -> Reply.status("RESET"));
  }

  private static CompletableFuture<Reply> auth(RedisClient client, List<ByteString> args) {
    if (args.size() > 3) {
      throw Errors.syntax();
    }
    String user = args.size() == 3 ? args.get(1).toStringUtf8() : null;
    return logIn(client, new Login(user, args.getLast()));
  }

  private static CompletableFuture<Reply> logIn(RedisClient client, Login login) {
    ClientIdentity identity = client.identity;
    // If the password is a JWT with an unknown signing key, refresh the issuer's keys first.
    CompletableFuture<Void> jwtKeys = identity.awaitJwtKeys(login.password);
    return jwtKeys == null
        ? CompletableFuture.completedFuture(identity.logIn(login.user, login.password))
        : jwtKeys.thenApplyAsync(_ -> identity.logIn(login.user, login.password), client.loop);
  }

  private static CompletableFuture<Reply> hello(RedisClient client, List<ByteString> args) {
    RespVersion version = args.size() == 1 ? client.version : version(args.get(1));
    Login login = null;
    String name = client.name;
    Options options = new Options(args, 2);
    while (options.hasNext()) {
      if (options.take("AUTH", 2)) {
        login = new Login(options.next().toStringUtf8(), options.next());
      } else if (options.take("SETNAME", 1)) {
        name = ClientCommands.clientName(options.next());
      } else {
        throw Errors.quoting("ERR Syntax error in HELLO option '", options.next(), "'");
      }
    }
    String newName = name;
    // An asynchronous login completes on the connection's event loop, and so does HELLO.
    return (login == null ? CompletableFuture.completedFuture(Reply.OK) : logIn(client, login))
        .thenApply(
            reply -> reply.equals(Reply.OK) ? completeHello(client, version, newName) : reply);
  }

  private static RespVersion version(ByteString arg) {
    long number = Arguments.integer(arg, "ERR Protocol version is not an integer or out of range");
    if (number != 2 && number != 3) {
      throw new CommandError("NOPROTO unsupported protocol version");
    }
    return number == 2 ? RespVersion.RESP2 : RespVersion.RESP3;
  }

  private static Reply completeHello(RedisClient client, RespVersion version, String name) {
    if (!client.identity.mayUsePort()) {
      return client.identity.lacksToken()
          ? Reply.error(
              "NOAUTH HELLO must be called with the client already authenticated, otherwise the"
                  + " HELLO AUTH <user> <pass> option can be used to authenticate the client and"
                  + " select the RESP protocol version at the same time")
          : client.identity.authError();
    }
    client.version = version;
    client.name = name;
    boolean isSentinel = client.port == PortKind.SENTINEL;
    return Reply.map(
        List.of(
            Reply.bulk("server"),
            Reply.bulk("redis"),
            Reply.bulk("version"),
            Reply.bulk(RedisRelease.TEXT),
            Reply.bulk("proto"),
            Reply.integer(version.number()),
            Reply.bulk("id"),
            Reply.integer(client.id),
            Reply.bulk("mode"),
            Reply.bulk(isSentinel ? "sentinel" : "standalone"),
            Reply.bulk("role"),
            Reply.bulk(isSentinel ? "sentinel" : "master"),
            Reply.bulk("modules"),
            Reply.EMPTY_ARRAY));
  }
}
