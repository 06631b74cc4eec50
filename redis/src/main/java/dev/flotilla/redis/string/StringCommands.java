package dev.flotilla.redis.string;

import static dev.flotilla.redis.command.CommandFlag.BLIND_WRITE;
import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.PLAIN_GET;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.READS_STRINGS;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.notifiesEvenIfUnchanged;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.string.SetOptions.Condition;
import dev.flotilla.redis.string.SetOptions.Expiry;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.syntax.LongDouble;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;

/** The commands that read and write strings and counters. */
public final class StringCommands {
  static final String EXPIRY_SYNTAX =
      "EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds";
  private static final KeyPositions KEY_VALUE_PAIRS =
      new KeyPositions.Range(/* first= */ 1, /* last= */ -1, /* step= */ 2);

  private StringCommands() {}

  /**
   * Registers the commands. Before a handler runs, the balancer prefetches the command's keys, but
   * omits large values unless the command has {@code READS_STRINGS}. {@code PLAIN_GET} lets the
   * balancer reply from its cache without the handler. A SET with no option but a TTL goes to the
   * key's Raft group without any read, and its {@code PlainSet.Form} says which arguments are the
   * value and the TTL.
   */
  public static void register(CommandTable.Builder table) {
    KeyPositions key = KeyPositions.FIRST;
    table
        .group(CommandGroup.STRING)
        .add(
            "GET key",
            2,
            key,
            "Returns a string.",
            StringCommands::get,
            READONLY,
            FAST,
            PLAIN_GET,
            READS_STRINGS)
        .add(
            "SET key value [NX | XX | "
                + ValueComparison.SYNTAX
                + "] [GET] ["
                + EXPIRY_SYNTAX
                + " | KEEPTTL]",
            -3,
            key,
            "Stores a string, overwriting a value of any type.",
            StringCommands::set,
            WRITE,
            notifies(KeyEvent.SET),
            DENYOOM,
            PlainSet.Form.WITH_OPTIONS)
        .add(
            "SETNX key value",
            3,
            key,
            "Stores a string if the key is absent.",
            StringCommands::msetnx,
            WRITE,
            DENYOOM,
            FAST)
        .add(
            "SETEX key seconds value",
            4,
            key,
            "Stores a string with a time to live in seconds.",
            (context, arguments) -> setWithTtl(context, arguments, Expiry.EX, "setex"),
            WRITE,
            notifies(KeyEvent.SET),
            DENYOOM,
            PlainSet.Form.SECONDS_FIRST)
        .add(
            "PSETEX key milliseconds value",
            4,
            key,
            "Stores a string with a time to live in milliseconds.",
            (context, arguments) -> setWithTtl(context, arguments, Expiry.PX, "psetex"),
            WRITE,
            notifies(KeyEvent.SET),
            DENYOOM,
            PlainSet.Form.MILLISECONDS_FIRST)
        .add(
            "GETSET key value",
            3,
            key,
            "Stores a string and returns the old one.",
            StringCommands::getset,
            WRITE,
            notifies(KeyEvent.SET),
            DENYOOM,
            FAST,
            READS_STRINGS)
        .add(
            "GETDEL key",
            2,
            key,
            "Returns a string and deletes its key.",
            StringCommands::getdel,
            WRITE,
            FAST,
            READS_STRINGS)
        .add(
            "GETEX key [" + EXPIRY_SYNTAX + " | PERSIST]",
            -2,
            key,
            "Returns a string and changes its expiry.",
            StringCommands::getex,
            WRITE,
            notifies(KeyEvent.EXPIRE),
            FAST,
            READS_STRINGS)
        .add(
            "MGET key [key ...]",
            -2,
            KeyPositions.ALL,
            "Returns several strings.",
            StringCommands::mget,
            READONLY,
            FAST,
            READS_STRINGS)
        .add(
            "MSET key value [key value ...]",
            -3,
            KEY_VALUE_PAIRS,
            "Stores several strings atomically.",
            StringCommands::mset,
            WRITE,
            DENYOOM,
            BLIND_WRITE)
        .add(
            "MSETNX key value [key value ...]",
            -3,
            KEY_VALUE_PAIRS,
            "Stores several strings if all their keys are absent.",
            StringCommands::msetnx,
            WRITE,
            DENYOOM)
        .add(
            "INCR key",
            2,
            key,
            "Adds one to an integer.",
            (context, arguments) -> incrementBy(context, arguments.get(1), 1),
            WRITE,
            notifies(KeyEvent.INCRBY),
            DENYOOM,
            FAST)
        .add(
            "DECR key",
            2,
            key,
            "Subtracts one from an integer.",
            (context, arguments) -> incrementBy(context, arguments.get(1), -1),
            WRITE,
            notifies(KeyEvent.INCRBY),
            DENYOOM,
            FAST)
        .add(
            "INCRBY key increment",
            3,
            key,
            "Adds to an integer.",
            StringCommands::incrby,
            WRITE,
            notifies(KeyEvent.INCRBY),
            DENYOOM,
            FAST)
        .add(
            "DECRBY key decrement",
            3,
            key,
            "Subtracts from an integer.",
            StringCommands::decrby,
            WRITE,
            notifies(KeyEvent.INCRBY),
            DENYOOM,
            FAST)
        .add(
            "INCRBYFLOAT key increment",
            3,
            key,
            "Adds to a floating-point number.",
            StringCommands::incrbyfloat,
            WRITE,
            notifies(KeyEvent.INCRBYFLOAT),
            DENYOOM,
            FAST)
        .add(
            "APPEND key value",
            3,
            key,
            "Appends to a string.",
            StringCommands::append,
            WRITE,
            notifiesEvenIfUnchanged(KeyEvent.APPEND),
            DENYOOM,
            FAST,
            READS_STRINGS)
        .add(
            "STRLEN key",
            2,
            key,
            "Returns the length of a string.",
            StringCommands::strlen,
            READONLY,
            FAST)
        .add(
            "GETRANGE key start end",
            4,
            key,
            "Returns a part of a string.",
            StringCommands::getrange,
            READONLY,
            READS_STRINGS)
        .add(
            "SUBSTR key start end",
            4,
            key,
            "Returns a part of a string; the old name of GETRANGE.",
            StringCommands::getrange,
            READONLY,
            READS_STRINGS)
        .add(
            "SETRANGE key offset value",
            4,
            key,
            "Overwrites a part of a string.",
            StringCommands::setrange,
            WRITE,
            notifies(KeyEvent.SETRANGE),
            DENYOOM,
            READS_STRINGS);
  }

  private static Reply get(CommandContext context, List<ByteString> arguments) {
    return Reply.bulk(Strings.get(context, arguments.get(1)));
  }

  private static Reply set(CommandContext context, List<ByteString> arguments) {
    ByteString key = arguments.get(1);
    SetOptions options = SetOptions.ofSet(arguments);
    long expiresAt =
        options.expiryArgument == null
            ? 0
            : options.expiry.expiresAtMillis(context, options.expiryArgument, "set");
    Reply reply = Reply.OK;
    // Only these options need the old value. Any other SET is a blind write, which cannot conflict.
    if (options.returnsOld
        || options.condition != Condition.ALWAYS
        || options.expiry == Expiry.KEEPTTL) {
      if (options.returnsOld) {
        reply = get(context, arguments);
      }
      // Unlike get, peek reads only the key's metadata, without its value.
      ItemSummary old = context.peek(key);
      if (options.forbidsWrite(old)
          || (options.comparison != null
              && !options.comparison.isMet(Strings.get(context, key), options.operand))) {
        return options.returnsOld ? reply : Reply.NULL;
      }
      if (old != null && options.expiry == Expiry.KEEPTTL) {
        expiresAt = old.expiresAtMillis();
      }
    }
    context.put(key, KeyType.STRING, arguments.get(2), expiresAt);
    return reply;
  }

  private static Reply setWithTtl(
      CommandContext context, List<ByteString> arguments, Expiry unit, String command) {
    long expiresAt = unit.expiresAtMillis(context, arguments.get(2), command);
    context.put(arguments.get(1), KeyType.STRING, arguments.get(3), expiresAt);
    return Reply.OK;
  }

  private static Reply getset(CommandContext context, List<ByteString> arguments) {
    Reply old = get(context, arguments);
    context.put(arguments.get(1), KeyType.STRING, arguments.get(2), 0);
    return old;
  }

  private static Reply getdel(CommandContext context, List<ByteString> arguments) {
    Reply old = get(context, arguments);
    context.delete(arguments.get(1));
    return old;
  }

  private static Reply getex(CommandContext context, List<ByteString> arguments) {
    ByteString key = arguments.get(1);
    SetOptions options = SetOptions.ofGetex(arguments);
    Item item = context.get(key, KeyType.STRING);
    if (item == null) {
      return Reply.NULL;
    }
    if (options.expiryArgument != null) {
      context.expire(key, options.expiry.expiresAtMillis(context, options.expiryArgument, "getex"));
    } else if (options.expiry == Expiry.PERSIST && item.expiresAtMillis() != 0) {
      context.expire(key, 0);
    }
    return Reply.bulk(item.value());
  }

  private static Reply mget(CommandContext context, List<ByteString> arguments) {
    List<Reply> values = new ArrayList<>(arguments.size() - 1);
    for (ByteString key : new Options(arguments, 1).rest()) {
      // knownType() fails the command if the key has a type that only a later release knows.
      Item item = context.get(key);
      values.add(
          item != null && item.knownType() == KeyType.STRING
              ? Reply.bulk(item.value())
              : Reply.NULL);
    }
    return Reply.array(values);
  }

  private static Reply mset(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() % 2 == 0) {
      throw Errors.arity("mset");
    }
    Options pairs = new Options(arguments, 1);
    while (pairs.hasNext()) {
      ByteString key = pairs.next();
      context.put(key, KeyType.STRING, pairs.next(), 0);
      context.notifyKeyEvent(key, KeyEvent.SET); // a repeated key is reported each time
    }
    return Reply.OK;
  }

  private static Reply msetnx(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() % 2 == 0) {
      throw Errors.arity("msetnx");
    }
    Options pairs = new Options(arguments, 1);
    while (pairs.hasNext()) {
      if (context.peek(pairs.next(2).getFirst()) != null) {
        return Reply.ZERO;
      }
    }
    mset(context, arguments);
    return Reply.ONE;
  }

  private static Reply incrby(CommandContext context, List<ByteString> arguments) {
    return incrementBy(context, arguments.get(1), Arguments.integer(arguments.get(2)));
  }

  private static Reply decrby(CommandContext context, List<ByteString> arguments) {
    long decrement = Arguments.integer(arguments.get(2));
    if (decrement == Long.MIN_VALUE) {
      throw new CommandError("ERR decrement would overflow");
    }
    return incrementBy(context, arguments.get(1), -decrement);
  }

  private static Reply incrementBy(CommandContext context, ByteString key, long increment) {
    ByteString text = Strings.get(context, key);
    long old = text == null ? 0 : Arguments.integer(text);
    long sum = old + increment;
    if ((sum < old) != (increment < 0)) {
      throw new CommandError(Errors.OVERFLOW);
    }
    // Unlike put, update keeps the key's expiry.
    context.update(key, KeyType.STRING, Integers.format(sum));
    return Reply.integer(sum);
  }

  private static Reply incrbyfloat(CommandContext context, List<ByteString> arguments) {
    ByteString text = Strings.get(context, arguments.get(1));
    LongDouble old =
        text == null ? LongDouble.ZERO : Arguments.longDouble(text, Errors.NOT_A_FLOAT);
    LongDouble sum = old.plus(Arguments.longDouble(arguments.get(2), Errors.NOT_A_FLOAT));
    if (sum.isInfinite()) {
      throw new CommandError(Errors.NOT_FINITE);
    }
    ByteString result = sum.format();
    context.update(arguments.get(1), KeyType.STRING, result);
    return Reply.bulk(result);
  }

  private static Reply append(CommandContext context, List<ByteString> arguments) {
    ByteString value = Strings.getOrEmpty(context, arguments.get(1)).concat(arguments.get(2));
    context.update(arguments.get(1), KeyType.STRING, value);
    return Reply.integer(value.size());
  }

  private static Reply strlen(CommandContext context, List<ByteString> arguments) {
    ItemSummary item = context.peek(arguments.get(1));
    if (item != null && item.type().requireKnown() != KeyType.STRING) {
      throw CommandError.wrongType();
    }
    return Reply.integer(item == null ? 0 : item.valueBytes());
  }

  private static Reply getrange(CommandContext context, List<ByteString> arguments) {
    long start = Arguments.integer(arguments.get(2));
    long end = Arguments.integer(arguments.get(3));
    ByteString value = Strings.getOrEmpty(context, arguments.get(1));
    long first = Strings.resolveIndex(start, value.size());
    long last = Math.min(Strings.resolveIndex(end, value.size()), value.size() - 1L);
    if (first > last || (start < 0 && start > end)) {
      return Reply.EMPTY_BULK;
    }
    return Reply.bulk(value.substring((int) first, (int) last + 1));
  }

  private static Reply setrange(CommandContext context, List<ByteString> arguments) {
    long offset = Arguments.integer(arguments.get(2));
    if (offset < 0) {
      throw new CommandError("ERR offset is out of range");
    }
    ByteString old = Strings.getOrEmpty(context, arguments.get(1));
    ByteString replacement = arguments.get(3);
    if (replacement.isEmpty()) {
      return Reply.integer(old.size());
    }
    ByteString value = Strings.padWithZeros(context, old, offset, replacement.size());
    context.update(
        arguments.get(1), KeyType.STRING, Strings.overwrite(value, (int) offset, replacement));
    return Reply.integer(value.size());
  }
}
