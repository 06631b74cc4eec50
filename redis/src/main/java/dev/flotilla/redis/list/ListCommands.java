package dev.flotilla.redis.list;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.notifiesEvenIfUnchanged;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredCollection;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.util.List;

/** Registers the list commands, and implements those that push or access by index. */
public final class ListCommands {
  private ListCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.LIST);
    api.define("LPUSH key element [element ...]", "Adds elements at the start.")
        .traits(WRITE, DENYOOM, FAST, notifies(KeyEvent.LPUSH))
        .runs((context, arguments) ->
            push(context, arguments, /* atEnd= */ false, /* create= */ true));
    api.define("RPUSH key element [element ...]", "Adds elements at the end.")
        .traits(WRITE, DENYOOM, FAST, notifies(KeyEvent.RPUSH))
        .runs((context, arguments) ->
            push(context, arguments, /* atEnd= */ true, /* create= */ true));
    api.define(
            "LPUSHX key element [element ...]", "Adds elements at the start of a list that exists.")
        .traits(WRITE, DENYOOM, FAST, notifies(KeyEvent.LPUSH))
        .runs((context, arguments) ->
            push(context, arguments, /* atEnd= */ false, /* create= */ false));
    api.define(
            "RPUSHX key element [element ...]", "Adds elements at the end of a list that exists.")
        .traits(WRITE, DENYOOM, FAST, notifies(KeyEvent.RPUSH))
        .runs((context, arguments) ->
            push(context, arguments, /* atEnd= */ true, /* create= */ false));
    api.define("LLEN key", "Counts the elements.").traits(READONLY, FAST).runs(ListCommands::llen);
    api.define("LINDEX key index", "Returns the element at a position.")
        .traits(READONLY)
        .runs(ListCommands::lindex);
    api.define("LSET key index element", "Replaces the element at a position.")
        .traits(WRITE, DENYOOM, notifiesEvenIfUnchanged(KeyEvent.LSET))
        .runs(ListCommands::lset);
    api.define("LRANGE key start stop", "Returns the elements between two positions.")
        .traits(READONLY)
        .runs(ListCommands::lrange);
    api.define("LTRIM key start stop", "Keeps only the elements between two positions.")
        .traits(WRITE, notifiesEvenIfUnchanged(KeyEvent.LTRIM))
        .runs(ListCommands::ltrim);
    ListSearches.register(api);
    ListPops.register(api);
  }

  private static Reply push(
      CommandContext context, List<ByteString> arguments, boolean atEnd, boolean create) {
    TreeList list = TreeList.open(context, arguments.get(1));
    if (!create && !list.exists()) {
      return Reply.ZERO;
    }
    for (ByteString element : new Options(arguments, 2).rest()) {
      add(list, StoredCollection.requireValueWithinLimit(context, element), atEnd);
    }
    list.save();
    return Reply.integer(list.size());
  }

  static void add(TreeList list, ByteString element, boolean atEnd) {
    if (atEnd) {
      list.addLast(element);
    } else {
      list.addFirst(element);
    }
  }

  private static Reply llen(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(TreeList.open(context, arguments.get(1)).size());
  }

  private static Reply lindex(CommandContext context, List<ByteString> arguments) {
    TreeList list = TreeList.open(context, arguments.get(1));
    if (!list.exists()) {
      return Reply.NULL;
    }
    long index = resolveIndex(list, arguments.get(2));
    return index < 0 ? Reply.NULL : Reply.bulk(list.get(index));
  }

  private static Reply lset(CommandContext context, List<ByteString> arguments) {
    TreeList list = TreeList.open(context, arguments.get(1));
    if (!list.exists()) {
      throw Errors.noSuchKey();
    }
    long index = resolveIndex(list, arguments.get(2));
    if (index < 0) {
      throw new CommandError("ERR index out of range");
    }
    list.set(index, StoredCollection.requireValueWithinLimit(context, arguments.get(3)));
    list.save();
    return Reply.OK;
  }

  /** Resolves an index, which may count from the end. The result is negative if out of range. */
  private static long resolveIndex(TreeList list, ByteString argument) {
    long index = Arguments.integer(argument);
    if (index < 0) {
      return list.size() + index;
    }
    return index < list.size() ? index : -1;
  }

  private static Reply lrange(CommandContext context, List<ByteString> arguments) {
    long start = Arguments.integer(arguments.get(2));
    long stop = Arguments.integer(arguments.get(3));
    TreeList list = TreeList.open(context, arguments.get(1));
    IndexRange range = IndexRange.of(start, stop, list.size());
    return Reply.bulks(list.range(range.from(), range.to()));
  }

  private static Reply ltrim(CommandContext context, List<ByteString> arguments) {
    long start = Arguments.integer(arguments.get(2));
    long stop = Arguments.integer(arguments.get(3));
    TreeList list = TreeList.open(context, arguments.get(1));
    IndexRange kept = IndexRange.of(start, stop, list.size());
    list.removeRange(kept.to(), list.size());
    list.removeRange(0, kept.from());
    list.saveEvenIfUnchanged(); // In Redis, every LTRIM of a list is a change for WATCH.
    return Reply.OK;
  }
}
