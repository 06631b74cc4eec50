package dev.flotilla.redis.list;

import static dev.flotilla.redis.command.CommandFlag.ALLOWED_ON_FULL_DISK;
import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.waitsFor;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.IndexRange;
import dev.flotilla.redis.command.Pops;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeList;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Implements the commands that pop or move list elements, and their blocking variants. */
final class ListPops {
  private static final String LEFT = "LEFT";
  private static final String RIGHT = "RIGHT";

  private ListPops() {}

  static void register(CommandTable.Builder api) {
    api.define("LPOP key [count]", "Removes and returns the first elements.")
        .traits(WRITE, FAST, notifies(KeyEvent.LPOP))
        .runs((context, arguments) -> pop(context, arguments, /* fromEnd= */ false));
    api.define("RPOP key [count]", "Removes and returns the last elements.")
        .traits(WRITE, FAST, notifies(KeyEvent.RPOP))
        .runs((context, arguments) -> pop(context, arguments, /* fromEnd= */ true));
    api.define(
            "BLPOP key [key ...] timeout",
            "Blocks until a list is non-empty, and pops its first element.")
        .traits(WRITE, notifies(KeyEvent.LPOP), waitsFor(KeyType.LIST))
        .runs((context, arguments) -> blockingPop(context, arguments, /* fromEnd= */ false));
    api.define(
            "BRPOP key [key ...] timeout",
            "Blocks until a list is non-empty, and pops its last element.")
        .traits(WRITE, notifies(KeyEvent.RPOP), waitsFor(KeyType.LIST))
        .runs((context, arguments) -> blockingPop(context, arguments, /* fromEnd= */ true));
    api.define(
            "LMPOP numkeys key [key ...] (LEFT | RIGHT) [COUNT count]",
            "Pops elements from the first non-empty list.")
        .traits(WRITE)
        .runs(ListPops::lmpop);
    api.define(
            "BLMPOP timeout numkeys key [key ...] (LEFT | RIGHT) [COUNT count]",
            "Blocks until a list is non-empty, and pops elements from it.")
        .traits(WRITE, waitsFor(KeyType.LIST))
        .runs(ListPops::blmpop);
    api.define(
            "LMOVE source destination (LEFT | RIGHT) (LEFT | RIGHT)",
            "Moves an element from one list to another.")
        .traits(WRITE, DENYOOM, ALLOWED_ON_FULL_DISK)
        .runs((context, arguments) -> move(context, arguments, Ends.parse(arguments)));
    api.define(
            "BLMOVE source destination (LEFT | RIGHT) (LEFT | RIGHT) timeout",
            "Waits for an element, and moves it to another list.")
        .traits(WRITE, DENYOOM, ALLOWED_ON_FULL_DISK, waitsFor(KeyType.LIST))
        .runs((context, arguments) -> blockingMove(context, arguments, Ends.parse(arguments)));
    api.define(
            "RPOPLPUSH source destination", "Moves the last element to the start of another list.")
        .traits(WRITE, DENYOOM, ALLOWED_ON_FULL_DISK)
        .runs((context, arguments) -> move(context, arguments, Ends.RIGHT_TO_LEFT));
    api.define(
            "BRPOPLPUSH source destination timeout",
            "Blocks until a list is non-empty, and moves its last element to the start of another.")
        .traits(WRITE, DENYOOM, ALLOWED_ON_FULL_DISK, waitsFor(KeyType.LIST))
        .runs((context, arguments) -> blockingMove(context, arguments, Ends.RIGHT_TO_LEFT));
  }

  /** Whether a move pops from, and pushes to, the tail (RIGHT) rather than the head (LEFT). */
  private record Ends(boolean fromEnd, boolean toEnd) {
    static final Ends RIGHT_TO_LEFT = new Ends(/* fromEnd= */ true, /* toEnd= */ false);

    static Ends parse(List<ByteString> arguments) {
      return new Ends(
          Pops.isSecondKeyword(arguments.get(3), LEFT, RIGHT),
          Pops.isSecondKeyword(arguments.get(4), LEFT, RIGHT));
    }
  }

  private static Reply pop(CommandContext context, List<ByteString> arguments, boolean fromEnd) {
    if (arguments.size() > 3) {
      throw Errors.arity(fromEnd ? "rpop" : "lpop");
    }
    if (arguments.size() == 2) {
      return popOne(TreeList.open(context, arguments.get(1)), fromEnd);
    }
    long count = Arguments.count(arguments.get(2));
    TreeList list = TreeList.open(context, arguments.get(1));
    return list.exists() ? popMany(list, count, fromEnd) : Reply.NULL_ARRAY;
  }

  private static Reply blockingPop(
      CommandContext context, List<ByteString> arguments, boolean fromEnd) {
    long timeout = Pops.parseTimeoutSeconds(arguments.getLast());
    List<ByteString> keys = arguments.subList(1, arguments.size() - 1);
    ByteString key = Pops.firstPresent(context, keys, KeyType.LIST);
    return key == null
        ? context.block(keys, timeout, Reply.NULL_ARRAY, arguments)
        : Reply.array(Reply.bulk(key), popOne(TreeList.open(context, key), fromEnd));
  }

  private static Reply lmpop(CommandContext context, List<ByteString> arguments) {
    Reply taken = multiPop(context, Pops.MultiPop.parse(arguments, 1, LEFT, RIGHT));
    return taken == null ? Reply.NULL_ARRAY : taken;
  }

  private static Reply blmpop(CommandContext context, List<ByteString> arguments) {
    Pops.MultiPop pop = Pops.MultiPop.parse(arguments, 2, LEFT, RIGHT);
    long timeout = Pops.parseTimeoutSeconds(arguments.get(1));
    Reply taken = multiPop(context, pop);
    return taken == null ? context.block(pop.keys(), timeout, Reply.NULL_ARRAY, arguments) : taken;
  }

  private static @Nullable Reply multiPop(CommandContext context, Pops.MultiPop pop) {
    ByteString key = Pops.firstPresent(context, pop.keys(), KeyType.LIST);
    if (key == null) {
      return null;
    }
    context.notifyKeyEvent(key, pop.fromEnd() ? KeyEvent.RPOP : KeyEvent.LPOP);
    return Reply.array(
        Reply.bulk(key), popMany(TreeList.open(context, key), pop.count(), pop.fromEnd()));
  }

  private static Reply blockingMove(CommandContext context, List<ByteString> arguments, Ends ends) {
    long timeout = Pops.parseTimeoutSeconds(arguments.getLast());
    if (Pops.isPresent(context, arguments.get(1), KeyType.LIST)) {
      return move(context, arguments, ends);
    }
    // In a MULTI or a script, the command may not block, and returns this reply immediately.
    Reply timeoutReply = context.mayBlock() ? Reply.NULL_ARRAY : Reply.NULL;
    return context.block(arguments.subList(1, 2), timeout, timeoutReply, arguments);
  }

  private static Reply move(CommandContext context, List<ByteString> arguments, Ends ends) {
    TreeList source = TreeList.open(context, arguments.get(1));
    if (!source.exists()) {
      return Reply.NULL;
    }
    boolean rotates = arguments.get(1).equals(arguments.get(2));
    TreeList destination = rotates ? source : TreeList.open(context, arguments.get(2));
    ByteString element = poll(source, ends.fromEnd);
    // A null element means that its page is not loaded yet, so the command will run again. Adding a
    // dummy element still requests the destination's pages for that run.
    ListCommands.add(destination, element == null ? ByteString.EMPTY : element, ends.toEnd);
    source.save();
    if (!rotates && element != null) {
      destination.save();
    }
    context.notifyKeyEvent(arguments.get(2), ends.toEnd ? KeyEvent.RPUSH : KeyEvent.LPUSH);
    context.notifyKeyEvent(arguments.get(1), ends.fromEnd ? KeyEvent.RPOP : KeyEvent.LPOP);
    return Reply.bulk(element);
  }

  private static Reply popOne(TreeList list, boolean fromEnd) {
    ByteString element = poll(list, fromEnd);
    list.save();
    return Reply.bulk(element);
  }

  private static Reply popMany(TreeList list, long count, boolean fromEnd) {
    IndexRange range = new IndexRange(0, list.size()).take(count, fromEnd);
    List<ByteString> elements = list.poll(range.from(), range.to());
    list.save();
    return Reply.bulks(fromEnd ? elements.reversed() : elements);
  }

  private static @Nullable ByteString poll(TreeList list, boolean fromEnd) {
    return fromEnd ? list.pollLast() : list.pollFirst();
  }
}
