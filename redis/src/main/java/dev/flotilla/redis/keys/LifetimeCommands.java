package dev.flotilla.redis.keys;

import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.ExpiryCondition;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.command.TimeScale;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyEvent;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** Implements the commands that set, read and remove a key's expiry, like EXPIRE and TTL. */
public final class LifetimeCommands {
  private static final String CONDITIONS = " [NX | XX | GT | LT]";
  private static final Reply ABSENT = Reply.integer(-2);
  private static final Reply NO_EXPIRY = Reply.integer(-1);

  private LifetimeCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.GENERIC);
    api.define("EXPIRE key seconds" + CONDITIONS, "Sets a key's time to live in seconds.")
        .traits(WRITE, FAST, notifies(KeyEvent.EXPIRE))
        .runs(expire("expire", TimeScale.SECONDS));
    api.define(
            "PEXPIRE key milliseconds" + CONDITIONS, "Sets a key's time to live in milliseconds.")
        .traits(WRITE, FAST, notifies(KeyEvent.EXPIRE))
        .runs(expire("pexpire", TimeScale.MILLIS));
    api.define(
            "EXPIREAT key unix-time-seconds" + CONDITIONS,
            "Sets a key's expiry to a Unix time in seconds.")
        .traits(WRITE, FAST, notifies(KeyEvent.EXPIRE))
        .runs(expire("expireat", TimeScale.UNIX_SECONDS));
    api.define(
            "PEXPIREAT key unix-time-milliseconds" + CONDITIONS,
            "Sets a key's expiry to a Unix time in milliseconds.")
        .traits(WRITE, FAST, notifies(KeyEvent.EXPIRE))
        .runs(expire("pexpireat", TimeScale.UNIX_MILLIS));
    api.define("TTL key", "Returns the seconds until a key expires.")
        .traits(READONLY, FAST)
        .runs(read(TimeScale.SECONDS));
    api.define("PTTL key", "Returns the milliseconds until a key expires.")
        .traits(READONLY, FAST)
        .runs(read(TimeScale.MILLIS));
    api.define("EXPIRETIME key", "Returns when a key expires, as a Unix time in seconds.")
        .traits(READONLY, FAST)
        .runs(read(TimeScale.UNIX_SECONDS));
    api.define("PEXPIRETIME key", "Returns when a key expires, as a Unix time in milliseconds.")
        .traits(READONLY, FAST)
        .runs(read(TimeScale.UNIX_MILLIS));
    api.define("PERSIST key", "Removes the expiry of a key.")
        .traits(WRITE, FAST, notifies(KeyEvent.PERSIST))
        .runs(LifetimeCommands::persist);
  }

  private static CommandHandler expire(String command, TimeScale scale) {
    return (context, arguments) -> {
      Set<ExpiryCondition> conditions = parseConditions(arguments);
      long amount = Arguments.integer(arguments.get(2));
      if (conditions.isEmpty()
          && (scale == TimeScale.SECONDS || scale == TimeScale.MILLIS)
          && amount > 0
          && amount <= PlainSet.MAX_TTL_MILLIS / scale.unitMillis
          && context.expireAfterCommit(arguments.get(1), amount * scale.unitMillis)) {
        return Reply.ONE;
      }
      ItemSummary item = context.peek(arguments.get(1));
      long origin = scale.origin(context::now);
      if (amount > (Long.MAX_VALUE - origin) / scale.unitMillis
          || amount < Long.MIN_VALUE / scale.unitMillis) {
        throw Errors.invalidExpireTime(command);
      }
      long expiresAtMillis = origin + amount * scale.unitMillis;
      if (item == null) {
        return Reply.ZERO;
      }
      for (ExpiryCondition condition : conditions) {
        if (!condition.isSatisfied(item.expiresAtMillis(), expiresAtMillis)) {
          return Reply.ZERO;
        }
      }
      // The context interprets 0 as no expiry, so pass another time in the past instead.
      context.expire(arguments.get(1), expiresAtMillis == 0 ? -1 : expiresAtMillis);
      return Reply.ONE;
    };
  }

  private static Set<ExpiryCondition> parseConditions(List<ByteString> arguments) {
    Set<ExpiryCondition> conditions = EnumSet.noneOf(ExpiryCondition.class);
    Options options = new Options(arguments, 3);
    while (options.hasNext()) {
      ExpiryCondition condition = options.takeOneOf(ExpiryCondition.ALL);
      if (condition == null) {
        throw Errors.quoting("ERR Unsupported option ", options.next(), "");
      }
      conditions.add(condition);
    }
    if (conditions.contains(ExpiryCondition.NX) && conditions.size() > 1) {
      throw new CommandError("ERR NX and XX, GT or LT options at the same time are not compatible");
    }
    if (conditions.contains(ExpiryCondition.GT) && conditions.contains(ExpiryCondition.LT)) {
      throw new CommandError("ERR GT and LT options at the same time are not compatible");
    }
    return conditions;
  }

  private static CommandHandler read(TimeScale scale) {
    return (context, arguments) -> {
      ItemSummary item = context.peek(arguments.get(1));
      if (item == null || item.expiresAtMillis() == 0) {
        return item == null ? ABSENT : NO_EXPIRY;
      }
      long millis = Math.max(0, item.expiresAtMillis() - scale.origin(context::now));
      return Reply.integer(Long.divideUnsigned(millis + scale.unitMillis / 2, scale.unitMillis));
    };
  }

  private static Reply persist(CommandContext context, List<ByteString> arguments) {
    ItemSummary item = context.peek(arguments.get(1));
    if (item == null || item.expiresAtMillis() == 0) {
      return Reply.ZERO;
    }
    context.expire(arguments.get(1), 0);
    return Reply.ONE;
  }
}
