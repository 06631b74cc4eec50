package dev.flotilla.redis.set;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.tree.StoredCollection.requireWithinSizeLimit;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.CollectionScan;
import dev.flotilla.redis.tree.TreeMembers;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.KeyEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Registers all set commands, and implements those that work on individual members. */
public final class SetMemberCommands {
  private SetMemberCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.SET);
    api.define("SADD key member [member ...]", "Adds members.")
        .traits(WRITE, DENYOOM, FAST, notifies(KeyEvent.SADD))
        .runs(SetMemberCommands::sadd);
    api.define("SREM key member [member ...]", "Removes members.")
        .traits(WRITE, FAST, notifies(KeyEvent.SREM))
        .runs(SetMemberCommands::srem);
    api.define("SPOP key [count]", "Removes and returns random members.")
        .traits(WRITE, FAST, notifies(KeyEvent.SPOP))
        .runs(SetMemberCommands::spop);
    api.define("SMOVE source destination member", "Moves a member to another set.")
        .traits(WRITE, FAST)
        .runs(SetMemberCommands::smove);
    api.define("SCARD key", "Counts the members.")
        .traits(READONLY, FAST)
        .runs(SetMemberCommands::scard);
    api.define("SISMEMBER key member", "Checks whether a member exists.")
        .traits(READONLY, FAST)
        .runs(SetMemberCommands::sismember);
    api.define("SMISMEMBER key member [member ...]", "Checks which members exist.")
        .traits(READONLY, FAST)
        .runs(SetMemberCommands::smismember);
    api.define("SMEMBERS key", "Returns all members.")
        .traits(READONLY)
        .runs(SetMemberCommands::smembers);
    api.define("SRANDMEMBER key [count]", "Returns random members.")
        .traits(READONLY)
        .runs(SetMemberCommands::srandmember);
    api.define("SSCAN key cursor [MATCH pattern] [COUNT count]", "Returns the next members.")
        .traits(READONLY)
        .runs(SetMemberCommands::sscan);
    SetAlgebra.register(api);
  }

  private static TreeMembers open(CommandContext context, List<ByteString> arguments) {
    return TreeMembers.open(context, arguments.get(1));
  }

  private static Reply sadd(CommandContext context, List<ByteString> arguments) {
    TreeMembers set = open(context, arguments);
    long added = 0;
    for (ByteString member : new Options(arguments, 2).rest()) {
      added += set.add(requireWithinSizeLimit(context, member)) ? 1 : 0;
    }
    set.save();
    return Reply.integer(added);
  }

  private static Reply srem(CommandContext context, List<ByteString> arguments) {
    TreeMembers set = open(context, arguments);
    long removed = 0;
    for (ByteString member : new Options(arguments, 2).rest()) {
      removed += set.remove(member) ? 1 : 0;
    }
    set.save();
    return Reply.integer(removed);
  }

  private static Reply spop(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() > 3) {
      throw Errors.syntax();
    }
    long count = arguments.size() == 2 ? 1 : Arguments.count(arguments.get(2));
    TreeMembers set = open(context, arguments);
    List<ByteString> picked = set.sample(context.random(), count);
    if (count >= set.size()) {
      set.clear();
    } else {
      picked.forEach(set::remove);
    }
    set.save();
    return arguments.size() == 2 ? first(picked) : SetReplies.reply(picked);
  }

  private static Reply smove(CommandContext context, List<ByteString> arguments) {
    ByteString member = arguments.get(3);
    TreeMembers source = open(context, arguments);
    if (!source.exists()) {
      return Reply.ZERO;
    }
    if (arguments.get(1).equals(arguments.get(2))) {
      return Reply.flag(source.contains(member));
    }
    TreeMembers destination = TreeMembers.open(context, arguments.get(2));
    // If a page of the source is missing, continue, so that the destination's are fetched too.
    if (!source.remove(member) && !source.hasMissingPages()) {
      return Reply.ZERO;
    }
    context.notifyKeyEvent(arguments.get(1), KeyEvent.SREM);
    if (destination.add(member)) {
      context.notifyKeyEvent(arguments.get(2), KeyEvent.SADD);
    }
    source.save();
    destination.save();
    return Reply.ONE;
  }

  private static Reply scard(CommandContext context, List<ByteString> arguments) {
    return Reply.integer(open(context, arguments).size());
  }

  private static Reply sismember(CommandContext context, List<ByteString> arguments) {
    return Reply.flag(open(context, arguments).contains(arguments.get(2)));
  }

  private static Reply smismember(CommandContext context, List<ByteString> arguments) {
    TreeMembers set = open(context, arguments);
    List<Reply> present = new ArrayList<>(arguments.size() - 2);
    for (ByteString member : new Options(arguments, 2).rest()) {
      present.add(Reply.flag(set.contains(member)));
    }
    return Reply.array(present);
  }

  private static Reply smembers(CommandContext context, List<ByteString> arguments) {
    return SetReplies.reply(open(context, arguments).all());
  }

  private static Reply srandmember(CommandContext context, List<ByteString> arguments) {
    if (arguments.size() > 3) {
      throw Errors.syntax();
    }
    long count =
        arguments.size() == 2
            ? 1
            : Arguments.integer(arguments.get(2), -Long.MAX_VALUE, Long.MAX_VALUE);
    List<ByteString> picked = open(context, arguments).sample(context.random(), count);
    return arguments.size() == 2 ? first(picked) : Reply.bulks(picked);
  }

  private static Reply sscan(CommandContext context, List<ByteString> arguments) {
    CollectionScan scan = new CollectionScan(context, arguments);
    TreeMembers set = open(context, arguments);
    // The null means that members have no values.
    return scan.reply(
        set,
        (cursor, count) -> SetReplies.ordered(set.scan(cursor, count)),
        Function.identity(),
        null);
  }

  private static Reply first(List<ByteString> picked) {
    return picked.isEmpty() ? Reply.NULL : Reply.bulk(picked.getFirst());
  }
}
