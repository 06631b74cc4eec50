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
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyEvent;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The commands that set, read and remove a key's expiry. */
public final class LifetimeCommands {
  private static final String CONDITIONS = " [NX | XX | GT | LT]";
  private static final Reply ABSENT = Reply.integer(-2);
  private static final Reply NEVER = Reply.integer(-1);

  /** How a command names a time. */
  private enum Scale {
    SECONDS(1000, true),
    MILLIS(1, true),
    UNIX_SECONDS(1000, false),
    UNIX_MILLIS(1, false);

    private final long unit;
    private final boolean relative;

    Scale(long unit, boolean relative) {
      this.unit = unit;
      this.relative = relative;
    }

    long origin(CommandContext context) {
      return relative ? context.now() : 0;
    }
  }

  private enum Condition {
    NX,
    XX,
    GT,
    LT;

    /** A key without an expiry has 0 as its {@code current} one, which is later than any time. */
    boolean holds(long current, long wanted) {
      return switch (this) {
        case NX -> current == 0;
        case XX -> current != 0;
        case GT -> current != 0 && wanted > current;
        case LT -> current == 0 || wanted < current;
      };
    }
  }

  private LifetimeCommands() {}

  public static void register(CommandTable.Builder table) {
    KeyPositions key = KeyPositions.FIRST;
    table
        .group(CommandGroup.GENERIC)
        .add(
            "EXPIRE key seconds" + CONDITIONS,
            -3,
            key,
            "Lets a key expire after so many seconds.",
            expire("expire", Scale.SECONDS),
            WRITE,
            notifies(KeyEvent.EXPIRE),
            FAST)
        .add(
            "PEXPIRE key milliseconds" + CONDITIONS,
            -3,
            key,
            "Lets a key expire after so many milliseconds.",
            expire("pexpire", Scale.MILLIS),
            WRITE,
            notifies(KeyEvent.EXPIRE),
            FAST)
        .add(
            "EXPIREAT key unix-time-seconds" + CONDITIONS,
            -3,
            key,
            "Lets a key expire at a time in seconds since 1970.",
            expire("expireat", Scale.UNIX_SECONDS),
            WRITE,
            notifies(KeyEvent.EXPIRE),
            FAST)
        .add(
            "PEXPIREAT key unix-time-milliseconds" + CONDITIONS,
            -3,
            key,
            "Lets a key expire at a time in milliseconds since 1970.",
            expire("pexpireat", Scale.UNIX_MILLIS),
            WRITE,
            notifies(KeyEvent.EXPIRE),
            FAST)
        .add(
            "TTL key",
            2,
            key,
            "Returns the seconds until a key expires.",
            read(Scale.SECONDS),
            READONLY,
            FAST)
        .add(
            "PTTL key",
            2,
            key,
            "Returns the milliseconds until a key expires.",
            read(Scale.MILLIS),
            READONLY,
            FAST)
        .add(
            "EXPIRETIME key",
            2,
            key,
            "Returns when a key expires, in seconds since 1970.",
            read(Scale.UNIX_SECONDS),
            READONLY,
            FAST)
        .add(
            "PEXPIRETIME key",
            2,
            key,
            "Returns when a key expires, in milliseconds since 1970.",
            read(Scale.UNIX_MILLIS),
            READONLY,
            FAST)
        .add(
            "PERSIST key",
            2,
            key,
            "Removes the expiry of a key.",
            LifetimeCommands::persist,
            WRITE,
            notifies(KeyEvent.PERSIST),
            FAST);
  }

  private static CommandHandler expire(String command, Scale scale) {
    return (context, arguments) -> {
      Set<Condition> conditions = conditions(arguments);
      long amount = Arguments.integer(arguments.get(2));
      ItemSummary item = context.peek(arguments.get(1));
      long origin = scale.origin(context);
      if (amount > (Long.MAX_VALUE - origin) / scale.unit || amount < Long.MIN_VALUE / scale.unit) {
        throw Errors.invalidExpireTime(command);
      }
      long at = origin + amount * scale.unit;
      if (item == null) {
        return Reply.ZERO;
      }
      for (Condition condition : conditions) {
        if (!condition.holds(item.expiresAtMillis(), at)) {
          return Reply.ZERO;
        }
      }
      // To the view, 0 means never.
      context.expire(arguments.get(1), at == 0 ? -1 : at);
      return Reply.ONE;
    };
  }

  private static Set<Condition> conditions(List<ByteString> arguments) {
    Set<Condition> conditions = EnumSet.noneOf(Condition.class);
    Options options = new Options(arguments, 3);
    while (options.hasNext()) {
      Condition condition = options.takeOneOf(List.of(Condition.values()));
      if (condition == null) {
        throw Errors.quoting("ERR Unsupported option ", options.next(), "");
      }
      conditions.add(condition);
    }
    if (conditions.contains(Condition.NX) && conditions.size() > 1) {
      throw new CommandError("ERR NX and XX, GT or LT options at the same time are not compatible");
    }
    if (conditions.contains(Condition.GT) && conditions.contains(Condition.LT)) {
      throw new CommandError("ERR GT and LT options at the same time are not compatible");
    }
    return conditions;
  }

  private static CommandHandler read(Scale scale) {
    return (context, arguments) -> {
      ItemSummary item = context.peek(arguments.get(1));
      if (item == null || item.expiresAtMillis() == 0) {
        return item == null ? ABSENT : NEVER;
      }
      long millis = Math.max(0, item.expiresAtMillis() - scale.origin(context));
      return Reply.integer(Long.divideUnsigned(millis + scale.unit / 2, scale.unit));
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
