package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.RedisKeys;
import java.util.List;

/** Implements the subcommands of Redis's CLIENT that concern the caller's own connection. */
final class ClientCommands {
  private static final int MAX_NAME_BYTES = 1 << 10;
  private static final CommandFlag[] DEFAULT_FLAGS = {NOSCRIPT, LOADING, STALE};
  private static final CommandFlag[] ADMIN_FLAGS = {ADMIN, NOSCRIPT, LOADING, STALE};

  private final RedisClients clients;

  private final ClientDirectory directory;

  ClientCommands(RedisClients clients) {
    this.directory = new ClientDirectory(clients);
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
        .runs((client, _) -> Reply.text(directory.describe(client)));
    directory.register(api);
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
}
