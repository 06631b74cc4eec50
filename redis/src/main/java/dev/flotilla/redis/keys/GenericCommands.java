package dev.flotilla.redis.keys;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.dump.WholeValue;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeCopy;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.ItemSummary;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.KeyView;
import dev.flotilla.redis.view.NotReadYet;
import java.util.List;

/** Implements the Redis commands that inspect, delete, rename and copy keys of any type. */
public final class GenericCommands {
  private static final Reply NONE = Reply.status("none");
  private static final String SAME_KEY = "ERR source and destination objects are the same";

  /** Groups that are ahead by the same time report it a little differently. */
  private static final long MAX_CLOCK_SKEW_MILLIS = 1_000;

  private GenericCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.GENERIC);
    api.define("DEL key [key ...]", "Deletes keys.").traits(WRITE).runs(GenericCommands::delete);
    api.define("UNLINK key [key ...]", "Deletes keys, as DEL does.")
        .traits(WRITE, FAST)
        .runs(GenericCommands::delete);
    api.define("EXISTS key [key ...]", "Counts the keys that are present.")
        .traits(READONLY, FAST)
        .runs(GenericCommands::exists);
    api.define("TOUCH key [key ...]", "Counts the keys that are present, as EXISTS does.")
        .traits(READONLY, FAST)
        .runs(GenericCommands::exists);
    api.define("TYPE key", "Returns the type of a key.")
        .traits(READONLY, FAST)
        .runs(GenericCommands::type);
    api.define("RENAME key newkey", "Renames a key, and overwrites the destination.")
        .traits(WRITE, notifies(KeyEvent.RENAME_TO))
        .runs(GenericCommands::rename);
    api.define("RENAMENX key newkey", "Renames a key if the new name is free.")
        .traits(WRITE, FAST, notifies(KeyEvent.RENAME_TO))
        .runs(GenericCommands::renamenx);
    api.define(
            "COPY source destination [DB destination-db] [REPLACE]",
            "Copies a key with its expiry.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.COPY_TO))
        .runs(GenericCommands::copy);
    api.define("MOVE key db", "Moves a key to another database.")
        .traits(WRITE, FAST, notifies(KeyEvent.MOVE_TO))
        .runs(GenericCommands::move);
    api.group(CommandGroup.SERVER);
    api.container("MEMORY", "Tells how large keys are.");
    api.define(
            "MEMORY|USAGE key [SAMPLES count]",
            "Estimates how many bytes a key's name and content take in one replica, before compression.")
        .traits(READONLY)
        .runs(GenericCommands::memoryUsage);
  }

  private static Reply delete(CommandContext context, List<ByteString> arguments) {
    int count = 0;
    for (ByteString key : new Options(arguments, 1).rest()) {
      count += context.delete(key) ? 1 : 0;
    }
    return Reply.integer(count);
  }

  private static Reply exists(CommandContext context, List<ByteString> arguments) {
    int count = 0;
    for (ByteString key : new Options(arguments, 1).rest()) {
      count += context.peek(key) != null ? 1 : 0;
    }
    return Reply.integer(count);
  }

  private static Reply type(CommandContext context, List<ByteString> arguments) {
    ItemSummary item = context.peek(arguments.get(1));
    return item == null ? NONE : Reply.status(item.type().requireKnown().redisName());
  }

  /** Implements MEMORY USAGE. SAMPLES is ignored, because a tree's root has the total size. */
  private static Reply memoryUsage(CommandContext context, List<ByteString> arguments) {
    Options options = new Options(arguments, 3);
    while (options.hasNext()) {
      if (options.expect("SAMPLES").integer() < 0) {
        throw Errors.syntax();
      }
    }
    ByteString key = arguments.get(2);
    ItemSummary found = context.peek(key);
    if (found != null && found.type() == KeyType.STRING) {
      return Reply.integer((long) key.size() + found.valueBytes());
    }
    Item item = found == null ? null : context.get(key);
    return item == null
        ? Reply.NULL
        : Reply.integer(key.size() + StoredCollection.storedBytes(item));
  }

  private static Reply rename(CommandContext context, List<ByteString> arguments) {
    ByteString from = arguments.get(1);
    ByteString to = arguments.get(2);
    if (context.get(from) == null) {
      throw Errors.noSuchKey();
    }
    if (!from.equals(to)) {
      copyKey(context, from, context, to, /* replace= */ true);
      context.delete(from);
    }
    return Reply.OK;
  }

  private static Reply renamenx(CommandContext context, List<ByteString> arguments) {
    ByteString from = arguments.get(1);
    if (context.get(from) == null) {
      throw Errors.noSuchKey();
    }
    return Reply.flag(
        copyKey(context, from, context, arguments.get(2), /* replace= */ false)
            && context.delete(from));
  }

  private static Reply copy(CommandContext context, List<ByteString> arguments) {
    int database = context.database();
    boolean replace = false;
    Options options = new Options(arguments, 3);
    while (options.hasNext()) {
      switch (options.keyword()) {
        case "REPLACE" -> replace = true;
        case "DB" -> database = Arguments.database(options.next());
        default -> throw Errors.syntax();
      }
    }
    ByteString from = arguments.get(1);
    ByteString to = arguments.get(2);
    if (database == context.database() && from.equals(to)) {
      throw new CommandError(SAME_KEY);
    }
    return Reply.flag(copyKey(context, from, context.inDatabase(database), to, replace));
  }

  private static Reply move(CommandContext context, List<ByteString> arguments) {
    ByteString key = arguments.get(1);
    int database = Arguments.database(arguments.get(2));
    if (database == context.database()) {
      throw new CommandError(SAME_KEY);
    }
    return Reply.flag(
        copyKey(context, key, context.inDatabase(database), key, /* replace= */ false)
            && context.delete(key));
  }

  /**
   * Copies a key with its expiry. Returns false if the source is absent, or if the destination
   * exists and {@code replace} is false.
   */
  private static boolean copyKey(
      CommandContext source, ByteString from, KeyView target, ByteString to, boolean replace) {
    Item item = source.get(from);
    if (item == null || (!replace && target.peek(to) != null)) {
      return false;
    }
    if (item.type() == KeyType.STRING) {
      target.put(to, KeyType.STRING, item.value(), item.expiresAtMillis());
      return true;
    }
    long clockDifference =
        item.fieldExpiry() == null ? 0 : target.aheadOf(to) - source.aheadOf(from);
    if (Math.abs(clockDifference) >= MAX_CLOCK_SKEW_MILLIS) {
      // The pages have the fields' deadlines on the clock of the source's group.
      WholeValue value = WholeValue.read(source, from, item).withFieldsPostponed(clockDifference);
      target.delete(to);
      value.write(target, to);
    } else if (!TreeCopy.copy(source, from, target, to)) {
      // Some of the source's B+tree pages are not loaded. The command runs again once they are.
      throw NotReadYet.INSTANCE;
    }
    if (item.expiresAtMillis() != 0) {
      target.expire(to, item.expiresAtMillis());
    }
    return true;
  }
}
