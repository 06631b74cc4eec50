package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.LARGE_LOCAL_REPLY;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Permissions;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.load.ClusterLoad;
import dev.flotilla.balancer.load.KeyNames;
import dev.flotilla.balancer.load.RedisSlowLog.Numbered;
import dev.flotilla.balancer.load.SlowLogSettings;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.control.load.SlowEntries;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.proto.load.v1.SlowEntry;
import dev.flotilla.proto.load.v1.SlowSettings;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Implements SLOWLOG and its settings, for the Redis commands of all balancers. Users see their own
 * entries. Seeing others' requires {@code OBSERVE}, and any change requires {@code OPERATE}.
 */
final class SlowLogCommands {
  private static final String SLOWER_THAN = "slowlog-log-slower-than";
  private static final String MAX_LENGTH = "slowlog-max-len";
  private static final int DEFAULT_COUNT = 10;
  private static final CommandFlag[] FLAGS = {ADMIN, LOADING, STALE};

  private final ClusterLoad load;

  SlowLogCommands(ClusterLoad load) {
    this.load = load;
  }

  void register(LocalCommands api) {
    api.table().group(CommandGroup.SERVER).container("SLOWLOG", "Shows slow commands.");
    api.define(
            "SLOWLOG|GET [count]",
            "Returns the newest slow commands of all balancers, with their keys and without values.")
        .traits(ADMIN, LOADING, STALE, LARGE_LOCAL_REPLY)
        .runsAsync(this::get);
    api.define("SLOWLOG|LEN", "Returns the number of slow commands that are kept.")
        .traits(FLAGS)
        .runsAsync(
            (client, _) -> entriesFor(client).thenApply(entries -> Reply.integer(entries.size())));
    api.define("SLOWLOG|RESET", "Empties the slow log of all balancers.")
        .traits(FLAGS)
        .runsAsync((client, _) -> change(client, "slowlog|reset", load.slowLogSettings()::reset));
  }

  private CompletableFuture<Reply> get(RedisClient client, List<ByteString> args) {
    if (args.size() > 3) {
      throw Errors.subcommandSyntax(args);
    }
    long count =
        args.size() == 2
            ? DEFAULT_COUNT
            : Arguments.integer(
                args.get(2), -1, Long.MAX_VALUE, "ERR count should be greater than or equal to -1");
    Permissions permissions = client.identity.permit().permissions();
    return entriesFor(client)
        .thenApply(entries ->
            Reply.array(
                entries.stream()
                    .limit(count < 0 ? Long.MAX_VALUE : count)
                    .map(entry -> replyOf(entry, permissions))
                    .toList()));
  }

  private CompletableFuture<List<Numbered>> entriesFor(RedisClient client) {
    boolean seesAll = client.identity.hasPrivilege(Privilege.OBSERVE);
    String user = client.identity.user();
    return load.fetchRedisSlowLog()
        .thenApply(all ->
            all.stream()
                .filter(each ->
                    seesAll || (each.entry().hasUser() && each.entry().getUser().equals(user)))
                .toList());
  }

  /** Formats an entry for SLOWLOG GET. Client libraries expect exactly these six fields. */
  private static Reply replyOf(Numbered numbered, Permissions permissions) {
    SlowEntry entry = numbered.entry();
    List<Reply> args = new ArrayList<>();
    for (String arg : entry.getCommand().toUpperCase(Locale.ROOT).split(" ", 2)) {
      args.add(Reply.bulk(arg));
    }
    if (!entry.getScript().isEmpty()) {
      args.add(Reply.bulk(entry.getScript()));
      args.add(Reply.bulk(Integer.toString(entry.getKeyCount())));
    }
    for (ByteString key : entry.getKeysList()) {
      args.add(
          KeyNames.mayRead(permissions, key)
              ? Reply.bulk(stripDatabasePrefix(key))
              : Reply.bulk("(hidden)"));
    }
    if (entry.getArguments() > args.size()) {
      args.add(Reply.bulk("... (" + (entry.getArguments() - args.size()) + " more arguments)"));
    }
    return Reply.array(
        Reply.integer(numbered.number()),
        // An entry's id is its end time in microseconds since 1970.
        Reply.integer(TimeUnit.MICROSECONDS.toSeconds(entry.getId())),
        Reply.integer(entry.getMicros()),
        Reply.array(args),
        Reply.bulk(entry.getConnection()),
        Reply.bulk(entry.getConnectionName()));
  }

  /** Strips the database prefix from a stored key. */
  private static ByteString stripDatabasePrefix(ByteString stored) {
    int slash = RedisKeys.ROOT.size();
    while (slash < stored.size() && stored.byteAt(slash) != '/') {
      slash++;
    }
    return stored.substring(Math.min(slash + 1, stored.size()));
  }

  /** Returns the slow log's settings for CONFIG GET. */
  Map<String, String> settings() {
    SlowSettings current = load.slowLogSettings().current();
    return Map.of(
        SLOWER_THAN, Long.toString(current.getSlowerThanMicros()),
        MAX_LENGTH, Integer.toString(current.getMaxEntries()));
  }

  /** Applies CONFIG SET. The map's keys are those of {@link #settings}. */
  CompletableFuture<Reply> set(RedisClient client, Map<String, ByteString> requested) {
    Optional<Long> micros = number(requested, SLOWER_THAN, -1, Long.MAX_VALUE);
    Optional<Long> length = number(requested, MAX_LENGTH, 0, SlowEntries.MAX_ENTRIES);
    return change(
        client,
        "config|set",
        () ->
            load.slowLogSettings()
                .change(settings -> {
                  micros.ifPresent(settings::setSlowerThanMicros);
                  length.map(Long::intValue).ifPresent(settings::setMaxEntries);
                }));
  }

  private static Optional<Long> number(
      Map<String, ByteString> requested, String name, long min, long max) {
    String errorPrefix = "ERR CONFIG SET failed (possibly related to argument '" + name + "') - ";
    return Optional.ofNullable(requested.get(name))
        .map(arg -> {
          long value =
              Arguments.integer(arg, errorPrefix + "argument couldn't be parsed into an integer");
          if (value < min || value > max) {
            throw new CommandError(
                errorPrefix + "argument must be between " + min + " and " + max + " inclusive");
          }
          return value;
        });
  }

  private static CompletableFuture<Reply> change(
      RedisClient client, String command, Supplier<CompletableFuture<SlowSettings>> change) {
    Permit permit = client.identity.permit();
    String auditName = ClientIdentity.auditName(command);
    if (!client.identity.hasPrivilege(Privilege.OPERATE)) {
      permit.audit().logDenial(permit.caller(), auditName, List.of());
      throw new CommandError(
          "NOPERM this user has no permissions to run the '%s' command; it needs the level operate"
              .formatted(command));
    }
    if (permit.audit().mustRejectActions()) {
      throw new CommandError("TRYAGAIN the audit log cannot be written");
    }
    return change
        .get()
        .handle((settings, failure) -> {
          Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
          String outcome =
              cause == null
                  ? SlowLogSettings.describe(settings)
                  : String.valueOf(cause.getMessage());
          permit.audit().logAdminAction(permit.caller(), auditName, outcome);
          return switch (cause) {
            case null -> Reply.OK;
            // The settings are stored in the metadata group, whose failures are MetaExceptions.
            case MetaException meta when meta.isOutcomeUnknown() -> EngineErrors.timeout(outcome);
            case MetaException _ -> EngineErrors.tryAgain(outcome);
            case RefusedChange _ -> Reply.error("ERR " + outcome);
            default -> throw new CompletionException(cause);
          };
        });
  }
}
