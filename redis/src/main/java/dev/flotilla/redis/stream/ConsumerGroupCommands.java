package dev.flotilla.redis.stream;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;
import static dev.flotilla.redis.command.CommandTrait.notifiesEvenIfUnchanged;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.GroupConsumers.Consumer;
import dev.flotilla.redis.tree.StreamGroups;
import dev.flotilla.redis.tree.StreamGroups.Group;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.tree.TreeStream.Id;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.util.List;

/**
 * The subcommands of XGROUP, which manage a stream's consumer groups and their consumers. A
 * destroyed group may be too large to delete in one write, so later writes purge its leftovers.
 */
final class ConsumerGroupCommands {
  private ConsumerGroupCommands() {}

  static void register(CommandTable.Builder api) {
    api.container("XGROUP", "Manages a stream's consumer groups.");
    api.define(
            "XGROUP|CREATE key group (id | $) [MKSTREAM] [ENTRIESREAD entries-read]",
            "Creates a consumer group, which gets the entries after an id.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.XGROUP_CREATE))
        .runs(ConsumerGroupCommands::create);
    api.define(
            "XGROUP|SETID key group (id | $) [ENTRIESREAD entries-read]",
            "Sets the id after which a group gets entries.")
        .traits(WRITE, notifiesEvenIfUnchanged(KeyEvent.XGROUP_SETID))
        .runs(ConsumerGroupCommands::setId);
    api.define(
            "XGROUP|DESTROY key group", "Removes a group with its consumers and pending entries.")
        .traits(WRITE, notifies(KeyEvent.XGROUP_DESTROY))
        .runs(ConsumerGroupCommands::destroy);
    api.define("XGROUP|CREATECONSUMER key group consumer", "Adds a consumer to a group.")
        .traits(WRITE, DENYOOM, notifies(KeyEvent.XGROUP_CREATECONSUMER))
        .runs(ConsumerGroupCommands::createConsumer);
    api.define(
            "XGROUP|DELCONSUMER key group consumer",
            "Removes a consumer, and discards its pending entries.")
        .traits(WRITE)
        .runs(ConsumerGroupCommands::deleteConsumer);
  }

  private record GroupOptions(boolean createsStream, long entriesRead) {
    static GroupOptions parse(List<ByteString> arguments, boolean mayCreateStream) {
      boolean createsStream = false;
      long entriesRead = StreamGroups.UNKNOWN;
      Options options = new Options(arguments, 5);
      while (options.hasNext()) {
        if (mayCreateStream && options.take("MKSTREAM")) {
          createsStream = true;
        } else if (options.take("ENTRIESREAD", 1)) {
          entriesRead = options.integer();
          if (entriesRead < StreamGroups.UNKNOWN) {
            throw new CommandError("ERR value for ENTRIESREAD must be positive or -1");
          }
        } else {
          throw Errors.subcommandSyntax(arguments);
        }
      }
      return new GroupOptions(createsStream, entriesRead);
    }
  }

  private static Reply create(CommandContext context, List<ByteString> arguments) {
    GroupOptions options = GroupOptions.parse(arguments, /* mayCreateStream= */ true);
    TreeStream stream =
        options.createsStream
            ? TreeStream.open(context, arguments.get(2))
            : openExisting(context, arguments);
    if (arguments.size() > 8) {
      throw Errors.subcommandSyntax(arguments);
    }
    StreamHeader header = StreamHeader.decode(stream.header());
    ByteString idArgument = arguments.get(4);
    Id id = StreamIds.isSymbol(idArgument, '$') ? header.lastId() : StreamIds.parse(idArgument, 0);
    if (stream.groups().find(arguments.get(3)) != null) {
      throw new CommandError("BUSYGROUP Consumer Group name already exists");
    }
    stream.header(header.encode());
    stream.groups().create(arguments.get(3), id, options.entriesRead);
    stream.purgeDestroyedGroupsAndSave();
    return Reply.OK;
  }

  private static Reply setId(CommandContext context, List<ByteString> arguments) {
    GroupOptions options = GroupOptions.parse(arguments, /* mayCreateStream= */ false);
    OpenConsumerGroup group =
        OpenConsumerGroup.ofSubcommand(openExisting(context, arguments), arguments);
    if (arguments.size() > 7) {
      throw Errors.subcommandSyntax(arguments);
    }
    ByteString idArgument = arguments.get(4);
    Id id =
        StreamIds.isSymbol(idArgument, '$')
            // Unlike CREATE, SETID also accepts the bounds - and +. A missing sequence number is 0.
            ? group.header.lastId()
            : StreamIds.parseBound(idArgument, 0);
    group.setPosition(id, options.entriesRead);
    group.stream.purgeDestroyedGroupsAndSave();
    return Reply.OK;
  }

  private static Reply destroy(CommandContext context, List<ByteString> arguments) {
    TreeStream stream = openExisting(context, arguments);
    Group group = stream.groups().find(arguments.get(3));
    if (group != null) {
      stream.groups().destroy(group);
      stream.save();
    }
    return Reply.flag(group != null);
  }

  private static Reply createConsumer(CommandContext context, List<ByteString> arguments) {
    OpenConsumerGroup group =
        OpenConsumerGroup.ofSubcommand(openExisting(context, arguments), arguments);
    if (group.consumers.find(arguments.get(4)) != null) {
      return Reply.ZERO;
    }
    group.consumers.create(arguments.get(4), context.now());
    group.stream.purgeDestroyedGroupsAndSave();
    return Reply.ONE;
  }

  private static Reply deleteConsumer(CommandContext context, List<ByteString> arguments) {
    OpenConsumerGroup group =
        OpenConsumerGroup.ofSubcommand(openExisting(context, arguments), arguments);
    Consumer consumer = group.consumers.find(arguments.get(4));
    if (consumer != null) {
      context.notifyKeyEvent(arguments.get(2), KeyEvent.XGROUP_DELCONSUMER);
    }
    long pending = consumer == null ? 0 : group.consumers.remove(consumer);
    group.stream.purgeDestroyedGroupsAndSave();
    return Reply.integer(pending);
  }

  private static TreeStream openExisting(CommandContext context, List<ByteString> arguments) {
    TreeStream stream = TreeStream.open(context, arguments.get(2));
    if (!stream.exists()) {
      throw new CommandError(
          "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want"
              + " to use the MKSTREAM option to create an empty stream automatically.");
    }
    return stream;
  }
}
