package dev.flotilla.redis.hash;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.notifiesEvenIfUnchanged;
import static dev.flotilla.redis.tree.StoredCollection.requireWithinSizeLimit;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.syntax.LongDouble;
import dev.flotilla.redis.tree.CollectionScan;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.tree.LazyFieldExpiry;
import dev.flotilla.redis.tree.RandomSampling;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeHash;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Registers and implements the Redis hash commands, except for those of field expiration. */
public final class HashCommands {
  private HashCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.HASH);
    api.define("HSET key field value [field value ...]", "Sets fields, and counts the new ones.")
        .traits(WRITE, DENYOOM, FAST, notifiesEvenIfUnchanged(KeyEvent.HSET))
        .runs(HashCommands::hset);
    api.define("HMSET key field value [field value ...]", "Sets fields.")
        .traits(WRITE, DENYOOM, FAST, notifiesEvenIfUnchanged(KeyEvent.HSET))
        .runs(HashCommands::hmset);
    api.define("HSETNX key field value", "Sets a field if it is absent.")
        .traits(WRITE, DENYOOM, FAST, notifies(KeyEvent.HSET))
        .runs(HashCommands::hsetnx);
    api.define("HDEL key field [field ...]", "Removes fields.")
        .traits(WRITE, FAST, notifies(KeyEvent.HDEL))
        .runs(HashCommands::hdel);
    api.define("HINCRBY key field increment", "Adds to a field's integer.")
        .traits(WRITE, DENYOOM, FAST, notifiesEvenIfUnchanged(KeyEvent.HINCRBY))
        .runs(HashCommands::hincrby);
    api.define("HINCRBYFLOAT key field increment", "Adds to a field's number.")
        .traits(WRITE, DENYOOM, FAST, notifiesEvenIfUnchanged(KeyEvent.HINCRBYFLOAT))
        .runs(HashCommands::hincrbyfloat);
    api.define("HGET key field", "Returns a field's value.")
        .traits(READONLY, FAST)
        .runs(HashCommands::hget);
    api.define("HMGET key field [field ...]", "Returns the values of fields.")
        .traits(READONLY, FAST)
        .runs(HashCommands::hmget);
    api.define("HEXISTS key field", "Checks whether a field exists.")
        .traits(READONLY, FAST)
        .runs(HashCommands::hexists);
    api.define("HSTRLEN key field", "Returns the length of a field's value.")
        .traits(READONLY, FAST)
        .runs(HashCommands::hstrlen);
    api.define("HLEN key", "Counts the fields.").traits(READONLY, FAST).runs(HashCommands::hlen);
    api.define("HGETALL key", "Returns all fields and their values.")
        .traits(READONLY)
        .runs(HashCommands::hgetall);
    api.define("HKEYS key", "Returns all fields.").traits(READONLY).runs(HashCommands::hkeys);
    api.define("HVALS key", "Returns all values.").traits(READONLY).runs(HashCommands::hvals);
    api.define("HRANDFIELD key [count [WITHVALUES]]", "Returns random fields.")
        .traits(READONLY)
        .runs(HashCommands::hrandfield);
    api.define(
            "HSCAN key cursor [MATCH pattern] [COUNT count] [NOVALUES]",
            "Returns the next fields and their values.")
        .traits(READONLY)
        .runs(HashCommands::hscan);
  }

  /** Opens the hash, after expiring the fields whose deadline has passed. */
  private static TreeHash open(CommandContext context, List<ByteString> arguments) {
    return LazyFieldExpiry.openHash(context, arguments.get(1));
  }

  /**
   * Opens the hash for a read whose arguments after the key are all field names. Unlike {@link
   * #open}, expires fields (which costs a write) only if a named one is past its deadline.
   */
  private static TreeHash openToRead(CommandContext context, List<ByteString> arguments) {
    return LazyFieldExpiry.openHashToRead(
        context, arguments.get(1), arguments.subList(2, arguments.size()));
  }

  private static Reply hset(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(setAll(context, arguments, "hset"));
  }

  private static Reply hmset(CommandContext context, List<ByteString> arguments) {
    setAll(context, arguments, "hmset");
    return Reply.OK;
  }

  private static long setAll(CommandContext context, List<ByteString> arguments, String command) {
    if (arguments.size() % 2 != 0) {
      throw Errors.arity(command);
    }
    TreeHash hash = open(context, arguments);
    long added = 0;
    Options pairs = new Options(arguments, 2);
    while (pairs.hasNext()) {
      added += put(context, hash, pairs.next(), pairs.next()) ? 1 : 0;
    }
    hash.save();
    return added;
  }

  /** Sets a field and returns whether it is new. Throws if its name or value is too large. */
  private static boolean put(
      CommandContext context, TreeHash hash, ByteString field, ByteString value) {
    return hash.put(
        requireWithinSizeLimit(context, field),
        StoredCollection.requireValueWithinLimit(context, value));
  }

  private static void putKeepingExpiry(
      CommandContext context, TreeHash hash, ByteString field, ByteString value) {
    hash.put(
        requireWithinSizeLimit(context, field),
        StoredCollection.requireValueWithinLimit(context, value),
        hash.deadlineOf(field));
  }

  private static Reply hsetnx(CommandContext context, List<ByteString> arguments) {
    TreeHash hash = open(context, arguments);
    if (hash.valueLength(arguments.get(2)) >= 0) {
      return Reply.ZERO;
    }
    put(context, hash, arguments.get(2), arguments.get(3));
    hash.save();
    return Reply.ONE;
  }

  private static Reply hdel(CommandContext context, List<ByteString> arguments) {
    TreeHash hash = open(context, arguments);
    long removed = 0;
    for (ByteString field : new Options(arguments, 2).rest()) {
      removed += hash.remove(field) ? 1 : 0;
    }
    hash.save();
    return Reply.integer(removed);
  }

  private static Reply hincrby(CommandContext context, List<ByteString> arguments) {
    long increment = Arguments.integer(arguments.get(3));
    TreeHash hash = open(context, arguments);
    ByteString text = hash.get(arguments.get(2));
    long old = text == null ? 0 : Arguments.integer(text, "ERR hash value is not an integer");
    long sum = old + increment;
    if (increment < 0 ? sum > old : sum < old) {
      throw new CommandError(Errors.OVERFLOW);
    }
    putKeepingExpiry(context, hash, arguments.get(2), Integers.format(sum));
    hash.save();
    return Reply.integer(sum);
  }

  private static Reply hincrbyfloat(CommandContext context, List<ByteString> arguments) {
    LongDouble increment = Arguments.longDouble(arguments.get(3), Errors.NOT_A_FLOAT);
    if (increment.isInfinite()) {
      throw new CommandError("ERR value is NaN or Infinity");
    }
    TreeHash hash = open(context, arguments);
    ByteString text = hash.get(arguments.get(2));
    LongDouble old =
        text == null
            ? LongDouble.ZERO
            : Arguments.longDouble(text, "ERR hash value is not a float");
    LongDouble sum = old.plus(increment);
    if (sum.isInfinite()) {
      throw new CommandError(Errors.NOT_FINITE);
    }
    ByteString result = sum.format();
    putKeepingExpiry(context, hash, arguments.get(2), result);
    hash.save();
    return Reply.bulk(result);
  }

  private static Reply hget(CommandContext context, List<ByteString> arguments) {
    return Reply.bulk(openToRead(context, arguments).get(arguments.get(2)));
  }

  private static Reply hmget(CommandContext context, List<ByteString> arguments) {
    TreeHash hash = openToRead(context, arguments);
    return values(context, arguments.subList(2, arguments.size()), hash::get);
  }

  /** Returns an array reply with each field's value, and enforces the limits on reply size. */
  static Reply values(
      CommandContext context,
      List<ByteString> fields,
      Function<ByteString, @Nullable ByteString> valueOf) {
    List<Reply> values = new ArrayList<>(fields.size());
    long bytes = 0;
    for (ByteString field : fields) {
      ByteString value = valueOf.apply(field);
      bytes += value == null ? 0 : value.size();
      context.limits().checkElementLimits(fields.size(), bytes);
      values.add(Reply.bulk(value));
    }
    return Reply.array(values);
  }

  private static Reply hexists(CommandContext context, List<ByteString> arguments) {
    return Reply.flag(openToRead(context, arguments).valueLength(arguments.get(2)) >= 0);
  }

  private static Reply hstrlen(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(Math.max(0, openToRead(context, arguments).valueLength(arguments.get(2))));
  }

  private static Reply hlen(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(open(context, arguments).size());
  }

  private static Reply hgetall(CommandContext context, List<ByteString> arguments) {
    return Reply.map(flatten(open(context, arguments).all()));
  }

  private static Reply hkeys(CommandContext context, List<ByteString> arguments) {
    return project(open(context, arguments).withoutValues().all(), HashField::name);
  }

  private static Reply hvals(CommandContext context, List<ByteString> arguments) {
    return project(open(context, arguments).all(), HashField::value);
  }

  private static Reply hrandfield(CommandContext context, List<ByteString> arguments) {
    long count = arguments.size() == 2 ? 1 : RandomSampling.parseCount(arguments, "WITHVALUES");
    TreeHash hash = open(context, arguments);
    List<HashField> picked =
        (arguments.size() <= 3 ? hash.withoutValues() : hash).sample(context.random(), count);
    return switch (arguments.size()) {
      case 2 -> picked.isEmpty() ? Reply.NULL : Reply.bulk(picked.getFirst().name());
      case 3 -> project(picked, HashField::name);
      default -> Reply.pairs(flatten(picked));
    };
  }

  private static Reply hscan(CommandContext context, List<ByteString> arguments) {
    CollectionScan scan = new CollectionScan(context, arguments);
    TreeHash hash = open(context, arguments);
    return scan.reply(hash, hash::scan, HashField::name, HashField::value);
  }

  private static List<Reply> flatten(List<HashField> fields) {
    List<Reply> flat = new ArrayList<>(2 * fields.size());
    for (HashField field : fields) {
      flat.add(Reply.bulk(field.name()));
      flat.add(Reply.bulk(field.value()));
    }
    return flat;
  }

  private static Reply project(List<HashField> fields, Function<HashField, ByteString> extractor) {
    return Reply.array(fields.stream().map(field -> Reply.bulk(extractor.apply(field))).toList());
  }
}
