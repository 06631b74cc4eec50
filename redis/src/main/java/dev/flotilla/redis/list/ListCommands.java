package dev.flotilla.redis.list;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.notifiesEvenIfUnchanged;
import static dev.flotilla.redis.command.KeyPositions.FIRST;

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

  public static void register(CommandTable.Builder table) {
    table
        .group(CommandGroup.LIST)
        .add(
            "LPUSH key element [element ...]",
            -3,
            FIRST,
            "Adds elements at the start.",
            (context, arguments) ->
                push(context, arguments, /* atEnd= */ false, /* create= */ true),
            WRITE,
            notifies(KeyEvent.LPUSH),
            DENYOOM,
            FAST)
        .add(
            "RPUSH key element [element ...]",
            -3,
            FIRST,
            "Adds elements at the end.",
            (context, arguments) -> push(context, arguments, /* atEnd= */ true, /* create= */ true),
            WRITE,
            notifies(KeyEvent.RPUSH),
            DENYOOM,
            FAST)
        .add(
            "LPUSHX key element [element ...]",
            -3,
            FIRST,
            "Adds elements at the start of a list that exists.",
            (context, arguments) ->
                push(context, arguments, /* atEnd= */ false, /* create= */ false),
            WRITE,
            notifies(KeyEvent.LPUSH),
            DENYOOM,
            FAST)
        .add(
            "RPUSHX key element [element ...]",
            -3,
            FIRST,
            "Adds elements at the end of a list that exists.",
            (context, arguments) ->
                push(context, arguments, /* atEnd= */ true, /* create= */ false),
            WRITE,
            notifies(KeyEvent.RPUSH),
            DENYOOM,
            FAST)
        .add("LLEN key", 2, FIRST, "Counts the elements.", ListCommands::llen, READONLY, FAST)
        .add(
            "LINDEX key index",
            3,
            FIRST,
            "Returns the element at a position.",
            ListCommands::lindex,
            READONLY)
        .add(
            "LSET key index element",
            4,
            FIRST,
            "Replaces the element at a position.",
            ListCommands::lset,
            WRITE,
            notifiesEvenIfUnchanged(KeyEvent.LSET),
            DENYOOM)
        .add(
            "LRANGE key start stop",
            4,
            FIRST,
            "Returns the elements between two positions.",
            ListCommands::lrange,
            READONLY)
        .add(
            "LTRIM key start stop",
            4,
            FIRST,
            "Keeps only the elements between two positions.",
            ListCommands::ltrim,
            WRITE,
            notifiesEvenIfUnchanged(KeyEvent.LTRIM));
    ListSearches.register(table);
    ListPops.register(table);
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
    list.save();
    return Reply.OK;
  }
}
