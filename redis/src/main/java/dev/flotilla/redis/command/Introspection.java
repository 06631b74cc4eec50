package dev.flotilla.redis.command;

import static dev.flotilla.redis.command.CommandFlag.LARGE_LOCAL_REPLY;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.RUNS_LOCALLY;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Implements COMMAND, and the HELP subcommand of every command that has subcommands. */
final class Introspection {
  /** The maximum number of names, so that a small request cannot produce a huge reply. */
  private static final int MAX_NAMES = 1024;

  private final CommandTable table;

  /** Creates the handlers for a table, which may still be empty, because they are added to it. */
  Introspection(CommandTable table) {
    this.table = table;
  }

  void register(CommandTable.Builder api) {
    api.group(CommandGroup.SERVER);
    api.define("COMMAND", "Describes all commands.")
        .arity(-1)
        .traits(LOADING, STALE, LARGE_LOCAL_REPLY, RUNS_LOCALLY)
        .runs((_, _) -> info(List.of()));
    api.define("COMMAND|COUNT", "Counts the commands.")
        .traits(LOADING, STALE, RUNS_LOCALLY)
        .runs((_, _) -> Reply.integer(table.commands().size()));
    api.define(
            "COMMAND|INFO [command-name ...]",
            "Returns the arity, the flags and the key positions of commands.")
        .traits(LOADING, STALE, LARGE_LOCAL_REPLY, RUNS_LOCALLY)
        .runs((_, arguments) -> info(names(arguments)));
    api.define("COMMAND|DOCS [command-name ...]", "Returns the summary and the syntax of commands.")
        .traits(LOADING, STALE, LARGE_LOCAL_REPLY, RUNS_LOCALLY)
        .runs((_, arguments) -> docs(names(arguments)));
    api.define(
            "COMMAND|LIST [FILTERBY (MODULE module-name | ACLCAT category | PATTERN pattern)]",
            "Lists the names of the commands.")
        .traits(LOADING, STALE, LARGE_LOCAL_REPLY, RUNS_LOCALLY)
        .runs((_, arguments) -> list(arguments));
    api.define("COMMAND|GETKEYS command [arg [arg ...]]", "Returns the keys that a command names.")
        .traits(LOADING, STALE, RUNS_LOCALLY)
        .runs((_, arguments) -> keys(arguments, /* withFlags= */ false));
    api.define(
            "COMMAND|GETKEYSANDFLAGS command [arg [arg ...]]",
            "Returns a command's keys, each flagged with the broadest access that the command has to any key.")
        .traits(LOADING, STALE, RUNS_LOCALLY)
        .runs((_, arguments) -> keys(arguments, /* withFlags= */ true));
  }

  void registerHelp(CommandTable.Builder api, CommandSpec container) {
    api.group(container.group());
    api.define(container.name() + "|HELP", "Lists the subcommands.")
        .traits(LOADING, STALE, RUNS_LOCALLY)
        .runs((_, _) -> CommandDescriptions.help(table, container));
  }

  private static List<ByteString> names(List<ByteString> arguments) {
    if (arguments.size() - 2 > MAX_NAMES) {
      throw new CommandError("ERR COMMAND takes at most " + MAX_NAMES + " names");
    }
    return arguments.subList(2, arguments.size());
  }

  private Reply info(List<ByteString> names) {
    List<Reply> replies = new ArrayList<>();
    for (CommandSpec command : findCommands(names)) {
      replies.add(command == null ? Reply.NULL : CommandDescriptions.info(table, command));
    }
    return Reply.array(replies);
  }

  private Reply docs(List<ByteString> names) {
    List<Reply> replies = new ArrayList<>();
    for (CommandSpec command : findCommands(names)) {
      if (command != null) {
        CommandDescriptions.put(replies, command.name(), CommandDescriptions.docs(table, command));
      }
    }
    return Reply.map(replies);
  }

  /**
   * Returns the command for each name, with null for an unknown name. Returns all top-level
   * commands if no names are given.
   */
  private List<@Nullable CommandSpec> findCommands(List<ByteString> names) {
    if (names.isEmpty()) {
      return new ArrayList<@Nullable CommandSpec>(table.commands());
    }
    List<CommandSpec> all = table.all();
    List<@Nullable CommandSpec> found = new ArrayList<>();
    for (ByteString name : names) {
      found.add(
          all.stream()
              .filter(command -> Arguments.is(name, command.name()))
              .findAny()
              .orElse(null));
    }
    return found;
  }

  private Reply list(List<ByteString> arguments) {
    Predicate<CommandSpec> filter = arguments.size() == 2 ? _ -> true : filter(arguments);
    return Reply.array(
        table.all().stream().filter(filter).map(command -> Reply.bulk(command.name())).toList());
  }

  private static Predicate<CommandSpec> filter(List<ByteString> arguments) {
    if (arguments.size() != 5 || !Arguments.is(arguments.get(2), "FILTERBY")) {
      throw Errors.syntax();
    }
    ByteString operand = arguments.get(4);
    return switch (Arguments.keyword(arguments.get(3))) {
      case "MODULE" -> _ -> false;
      case "ACLCAT" ->
          command ->
              CommandDescriptions.categories(command).stream()
                  .anyMatch(category -> Arguments.is(operand, category));
      case "PATTERN" -> {
        Glob pattern =
            Glob.of(
                ByteString.copyFromUtf8(
                    Arguments.pattern(operand).toStringUtf8().toLowerCase(Locale.ROOT)));
        yield command -> pattern.matches(ByteString.copyFromUtf8(command.name()));
      }
      default -> throw Errors.syntax();
    };
  }

  private Reply keys(List<ByteString> arguments, boolean withFlags) {
    List<ByteString> commandLine = arguments.subList(2, arguments.size());
    CommandSpec command = table.find(commandLine);
    if (command == null) {
      throw new CommandError("ERR Invalid command specified");
    }
    if (command.keyPositions().equals(KeyPositions.NONE)
        || command.keyPositions() instanceof KeyPositions.ShardedChannels) {
      throw new CommandError("ERR The command has no key arguments");
    }
    if (!command.accepts(commandLine.size())) {
      throw new CommandError("ERR Invalid number of arguments specified for command");
    }
    List<ByteString> keys = command.keys(commandLine);
    if (keys.isEmpty() && !command.has(CommandFlag.RUNS_SCRIPT)) {
      throw new CommandError("ERR Invalid arguments specified for command");
    }
    Reply flags = CommandDescriptions.keyFlags(command);
    return withFlags
        ? Reply.array(keys.stream().map(key -> Reply.array(Reply.bulk(key), flags)).toList())
        : Reply.bulks(keys);
  }
}
