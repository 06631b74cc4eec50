package dev.flotilla.redis.string;

import static dev.flotilla.redis.command.CommandFlag.BLIND_WRITE;
import static dev.flotilla.redis.command.CommandFlag.DECREMENTS;
import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.INCREMENTS;
import static dev.flotilla.redis.command.CommandFlag.PLAIN_GET;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.READS_STRINGS;
import static dev.flotilla.redis.command.CommandFlag.USES_STRING_RANGE;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.notifiesEvenIfUnchanged;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.string.SetOptions.Condition;
import dev.flotilla.redis.string.SetOptions.Expiry;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.syntax.LongDouble;
import dev.flotilla.redis.tree.StoredString;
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

  /** A length that no valid number has, so that a longer string need not be read to its end. */
  private static final int MAX_NUMBER_BYTES = 8 << 10;

  private StringCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.STRING);
    api.define("GET key", "Returns a string.")
        .traits(READONLY, FAST, PLAIN_GET, READS_STRINGS)
        .runs(StringCommands::get);
    api.define(
            "SET key value [NX | XX | "
                + ValueComparison.SYNTAX
                + "] [GET] ["
                + EXPIRY_SYNTAX
                + " | KEEPTTL]",
            "Stores a string, overwriting a value of any type.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.SET), PlainSet.Form.WITH_OPTIONS)
        .runs(StringCommands::set);
    api.define("SETNX key value", "Stores a string if the key is absent.")
        .traits(WRITE, DENYOOM, FAST)
        .runs(StringCommands::msetnx);
    api.define("SETEX key seconds value", "Stores a string with a time to live in seconds.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.SET), PlainSet.Form.SECONDS_FIRST)
        .runs((context, arguments) -> setWithTtl(context, arguments, Expiry.EX, "setex"));
    api.define(
            "PSETEX key milliseconds value", "Stores a string with a time to live in milliseconds.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.SET), PlainSet.Form.MILLISECONDS_FIRST)
        .runs((context, arguments) -> setWithTtl(context, arguments, Expiry.PX, "psetex"));
    api.define("GETSET key value", "Stores a string and returns the old one.")
        .traits(WRITE, DENYOOM, FAST, READS_STRINGS, notifies(KeyEvent.SET))
        .runs(StringCommands::getset);
    api.define("GETDEL key", "Returns a string and deletes its key.")
        .traits(WRITE, FAST, READS_STRINGS)
        .runs(StringCommands::getdel);
    api.define(
            "GETEX key [" + EXPIRY_SYNTAX + " | PERSIST]",
            "Returns a string and changes its expiry.")
        .traits(WRITE, FAST, READS_STRINGS, notifies(KeyEvent.EXPIRE))
        .runs(StringCommands::getex);
    api.define("MGET key [key ...]", "Returns several strings.")
        .traits(READONLY, FAST, READS_STRINGS)
        .runs(StringCommands::mget);
    api.define("MSET key value [key value ...]", "Stores several strings atomically.")
        .traits(WRITE, DENYOOM, BLIND_WRITE)
        .runs(StringCommands::mset);
    api.define(
            "MSETNX key value [key value ...]",
            "Stores several strings if all their keys are absent.")
        .traits(WRITE, DENYOOM)
        .runs(StringCommands::msetnx);
    api.define("INCR key", "Adds one to an integer.")
        .traits(WRITE, DENYOOM, FAST, INCREMENTS, notifies(KeyEvent.INCRBY))
        .runs((context, arguments) -> incrementBy(context, arguments.get(1), 1));
    api.define("DECR key", "Subtracts one from an integer.")
        .traits(WRITE, DENYOOM, FAST, DECREMENTS, notifies(KeyEvent.INCRBY))
        .runs((context, arguments) -> incrementBy(context, arguments.get(1), -1));
    api.define("INCRBY key increment", "Adds to an integer.")
        .traits(WRITE, DENYOOM, FAST, INCREMENTS, notifies(KeyEvent.INCRBY))
        .runs(StringCommands::incrby);
    api.define("DECRBY key decrement", "Subtracts from an integer.")
        .traits(WRITE, DENYOOM, FAST, DECREMENTS, notifies(KeyEvent.INCRBY))
        .runs(StringCommands::decrby);
    api.define("INCRBYFLOAT key increment", "Adds to a floating-point number.")
        .traits(WRITE, DENYOOM, FAST, notifies(KeyEvent.INCRBYFLOAT))
        .runs(StringCommands::incrbyfloat);
    api.define("APPEND key value", "Appends to a string.")
        .traits(WRITE, DENYOOM, FAST, USES_STRING_RANGE, notifiesEvenIfUnchanged(KeyEvent.APPEND))
        .runs(StringCommands::append);
    api.define("STRLEN key", "Returns the length of a string.")
        .traits(READONLY, FAST)
        .runs(StringCommands::strlen);
    api.define("GETRANGE key start end", "Returns a part of a string.")
        .traits(READONLY, USES_STRING_RANGE)
        .runs(StringCommands::getrange);
    api.define("SUBSTR key start end", "Returns a part of a string; the old name of GETRANGE.")
        .traits(READONLY, USES_STRING_RANGE)
        .runs(StringCommands::getrange);
    api.define("SETRANGE key offset value", "Overwrites a part of a string.")
        .traits(WRITE, DENYOOM, USES_STRING_RANGE, notifies(KeyEvent.SETRANGE))
        .runs(StringCommands::setrange);
  }

  private static Reply get(CommandContext context, List<ByteString> arguments) {
    return Reply.bulk(StoredString.get(context, arguments.get(1)));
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
      ItemSummary old = context.peek(key);
      if (options.forbidsWrite(old)
          || (options.comparison != null
              && !options.comparison.isMet(StoredString.get(context, key), options.operand))) {
        return options.returnsOld ? reply : Reply.NULL;
      }
      if (old != null && options.expiry == Expiry.KEEPTTL) {
        expiresAt = old.expiresAtMillis();
      }
    }
    StoredString.put(context, key, arguments.get(2), expiresAt);
    return reply;
  }

  private static Reply setWithTtl(
      CommandContext context, List<ByteString> arguments, Expiry unit, String command) {
    long expiresAt = unit.expiresAtMillis(context, arguments.get(2), command);
    StoredString.put(context, arguments.get(1), arguments.get(3), expiresAt);
    return Reply.OK;
  }

  private static Reply getset(CommandContext context, List<ByteString> arguments) {
    Reply old = get(context, arguments);
    StoredString.put(context, arguments.get(1), arguments.get(2), 0);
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
    Item item = context.get(key);
    if (item == null) {
      return Reply.NULL;
    }
    ByteString value = StoredString.valueOf(context, key, item);
    if (value == null) {
      throw CommandError.wrongType();
    }
    if (options.expiryArgument != null) {
      context.expire(key, options.expiry.expiresAtMillis(context, options.expiryArgument, "getex"));
    } else if (options.expiry == Expiry.PERSIST && item.expiresAtMillis() != 0) {
      context.expire(key, 0);
    }
    return Reply.bulk(value);
  }

  private static Reply mget(CommandContext context, List<ByteString> arguments) {
    List<Reply> values = new ArrayList<>(arguments.size() - 1);
    for (ByteString key : new Options(arguments, 1).rest()) {
      values.add(Reply.bulk(StoredString.valueOf(context, key, context.get(key))));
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
      StoredString.put(context, key, pairs.next(), 0);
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
    StoredString string = StoredString.open(context, key);
    long old = string.exists() ? Arguments.integer(string.read(0, MAX_NUMBER_BYTES)) : 0;
    long sum = old + increment;
    if ((sum < old) != (increment < 0)) {
      throw new CommandError(Errors.OVERFLOW);
    }
    string.replace(Integers.format(sum));
    return Reply.integer(sum);
  }

  private static Reply incrbyfloat(CommandContext context, List<ByteString> arguments) {
    StoredString string = StoredString.open(context, arguments.get(1));
    LongDouble old =
        string.exists()
            ? Arguments.longDouble(string.read(0, MAX_NUMBER_BYTES), Errors.NOT_A_FLOAT)
            : LongDouble.ZERO;
    LongDouble sum = old.plus(Arguments.longDouble(arguments.get(2), Errors.NOT_A_FLOAT));
    if (sum.isInfinite()) {
      throw new CommandError(Errors.NOT_FINITE);
    }
    ByteString result = sum.format();
    string.replace(result);
    return Reply.bulk(result);
  }

  private static Reply append(CommandContext context, List<ByteString> arguments) {
    StoredString string = StoredString.openRanges(context, arguments.get(1));
    string.append(arguments.get(2));
    string.save();
    return Reply.integer(string.size());
  }

  private static Reply strlen(CommandContext context, List<ByteString> arguments) {
    ItemSummary item = context.peek(arguments.get(1));
    if (item != null && item.type() != KeyType.STRING) {
      return Reply.integer(StoredString.open(context, arguments.get(1)).size());
    }
    return Reply.integer(item == null ? 0 : item.valueBytes());
  }

  private static Reply getrange(CommandContext context, List<ByteString> arguments) {
    long start = Arguments.integer(arguments.get(2));
    long end = Arguments.integer(arguments.get(3));
    StoredString value = StoredString.openRanges(context, arguments.get(1));
    long first = resolveIndex(start, value.size());
    long last = Math.min(resolveIndex(end, value.size()), value.size() - 1L);
    if (first > last || (start < 0 && start > end)) {
      return Reply.EMPTY_BULK;
    }
    return Reply.bulk(value.read(first, last + 1));
  }

  private static Reply setrange(CommandContext context, List<ByteString> arguments) {
    long offset = Arguments.integer(arguments.get(2));
    if (offset < 0) {
      throw new CommandError("ERR offset is out of range");
    }
    StoredString string = StoredString.openRanges(context, arguments.get(1));
    ByteString replacement = arguments.get(3);
    if (!replacement.isEmpty()) {
      string.pad(offset, replacement.size());
      string.write((int) offset, replacement);
      string.save();
    }
    return Reply.integer(string.size());
  }

  /** Resolves a range index. A negative index counts from the end, and is clamped to 0. */
  static long resolveIndex(long index, long length) {
    return index < 0 ? Math.max(0, length + index) : index;
  }
}
