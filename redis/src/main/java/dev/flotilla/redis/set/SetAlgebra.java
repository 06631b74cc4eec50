package dev.flotilla.redis.set;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.KeyEvent;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The commands that compute unions, intersections and differences of sets. */
final class SetAlgebra {
  /**
   * The minimum number of members that an intersection with a limit examines in its first step.
   * Each further step quadruples the total.
   */
  private static final long FIRST_WINDOW = 256;

  private static final long WINDOW_GROWTH = 4;

  @FunctionalInterface
  private interface Operation {
    List<ByteString> apply(CommandContext context, List<ByteString> keys);
  }

  private SetAlgebra() {}

  static void register(CommandTable.Builder api) {
    api.group(CommandGroup.SET);
    api.define("SUNION key [key ...]", "Returns the members of any of the sets.")
        .traits(READONLY)
        .runs(returning(SetAlgebra::union));
    api.define("SINTER key [key ...]", "Returns the members that all sets have.")
        .traits(READONLY)
        .runs(returning(SetAlgebra::intersection));
    api.define("SDIFF key [key ...]", "Returns the members that only the first set has.")
        .traits(READONLY)
        .runs(returning(SetAlgebra::difference));
    api.define("SUNIONSTORE destination key [key ...]", "Stores the members of any of the sets.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.SUNIONSTORE))
        .runs(storing(SetAlgebra::union));
    api.define("SINTERSTORE destination key [key ...]", "Stores the members that all sets have.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.SINTERSTORE))
        .runs(storing(SetAlgebra::intersection));
    api.define(
            "SDIFFSTORE destination key [key ...]",
            "Stores the members that only the first set has.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.SDIFFSTORE))
        .runs(storing(SetAlgebra::difference));
    api.define(
            "SINTERCARD numkeys key [key ...] [LIMIT limit]",
            "Counts the members that all sets have.")
        .traits(READONLY)
        .runs(SetAlgebra::sintercard);
  }

  private static CommandHandler returning(Operation operation) {
    return (context, arguments) ->
        SetReplies.reply(operation.apply(context, arguments.subList(1, arguments.size())));
  }

  private static CommandHandler storing(Operation operation) {
    return (context, arguments) -> {
      List<ByteString> members = operation.apply(context, arguments.subList(2, arguments.size()));
      context.limits().checkWriteSize(members.stream().mapToLong(ByteString::size).sum());
      TreeMembers destination = TreeMembers.replacing(context, arguments.get(1));
      members.forEach(destination::add);
      destination.save();
      return Reply.integer(members.size());
    };
  }

  private static Reply sintercard(CommandContext context, List<ByteString> arguments) {
    Options options = new Options(arguments, 1);
    long count = options.integer(1, Long.MAX_VALUE, "ERR numkeys should be greater than 0");
    if (count > options.remaining()) {
      throw new CommandError("ERR Number of keys can't be greater than number of args");
    }
    List<ByteString> keys = options.next(count);
    long limit = 0;
    while (options.hasNext()) {
      limit = options.expect("LIMIT").integer(0, Long.MAX_VALUE, "ERR LIMIT can't be negative");
    }
    List<TreeMembers> sets = open(context, keys);
    long maxCount = limit == 0 ? Long.MAX_VALUE : limit;
    return Reply.integer(
        sets.size() == 1
            ? Math.min(maxCount, sets.getFirst().size())
            : intersection(context, sets, maxCount).size());
  }

  /** Checks the type of every key, and opens a key that is named twice only once. */
  private static List<TreeMembers> open(CommandContext context, List<ByteString> keys) {
    return keys.stream().distinct().map(key -> TreeMembers.open(context, key)).toList();
  }

  private static List<ByteString> union(CommandContext context, List<ByteString> keys) {
    List<TreeMembers> sets = open(context, keys);
    context
        .limits()
        .checkElementLimits(
            sets.stream().mapToLong(TreeMembers::size).sum(),
            sets.stream().mapToLong(TreeMembers::bytes).sum());
    Set<ByteString> members = new LinkedHashSet<>();
    for (TreeMembers set : sets) {
      members.addAll(set.all());
    }
    return List.copyOf(members);
  }

  private static List<ByteString> difference(CommandContext context, List<ByteString> keys) {
    List<TreeMembers> sets = open(context, keys);
    if (keys.lastIndexOf(keys.getFirst()) > 0) {
      return List.of();
    }
    Set<ByteString> members = new LinkedHashSet<>(sets.getFirst().all());
    for (TreeMembers other : sets.subList(1, sets.size())) {
      if (other.size() < members.size()) {
        other.all().forEach(members::remove);
      } else {
        members.removeIf(other::contains);
      }
    }
    return List.copyOf(members);
  }

  private static List<ByteString> intersection(CommandContext context, List<ByteString> keys) {
    return intersection(context, open(context, keys), Long.MAX_VALUE);
  }

  private static List<ByteString> intersection(
      CommandContext context, List<TreeMembers> sets, long limit) {
    List<TreeMembers> others = new ArrayList<>(sets);
    others.sort(Comparator.comparingLong(TreeMembers::size));
    TreeMembers smallest = others.removeFirst();
    long size = smallest.size();
    List<ByteString> common = new ArrayList<>();
    long from = 0;
    long to = Math.max(limit, FIRST_WINDOW);
    while (from < size && common.size() < limit) {
      context.limits().checkElementLimits(Math.min(to, size), 0);
      for (ByteString member : smallest.range(from, to)) {
        if (common.size() < limit && isInAll(others, member)) {
          common.add(member);
        }
      }
      if (context.isDiscarded()) {
        break;
      }
      from = to;
      to = WINDOW_GROWTH * Math.min(to, size);
    }
    return common;
  }

  /**
   * Returns whether every set may contain the member. A set with an unloaded page counts as a
   * match, so that the pages of the remaining sets are requested in the same round trip.
   */
  private static boolean isInAll(List<TreeMembers> sets, ByteString member) {
    for (TreeMembers set : sets) {
      if (!set.contains(member) && !set.hasMissingPages()) {
        return false;
      }
    }
    return true;
  }
}
