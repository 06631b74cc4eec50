package dev.flotilla.redis.command;

import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Builds the replies with which COMMAND INFO, COMMAND DOCS and HELP describe a command. */
final class CommandDescriptions {
  private CommandDescriptions() {}

  static Reply info(CommandTable table, CommandSpec command) {
    KeyPositions.Range range =
        switch (command.keyPositions()) {
          case KeyPositions.Range fixed -> fixed;
          case KeyPositions.ShardedChannels sharded -> sharded.channels();
          case KeyPositions.FirstAndNumkeys _, KeyPositions.FirstAndStoreOption _ ->
              new KeyPositions.Range(/* first= */ 1, /* last= */ 1, /* step= */ 1);
          default -> new KeyPositions.Range(0, 0, 0);
        };
    List<Reply> subcommands =
        table.subcommands(command).stream().map(sub -> info(table, sub)).toList();
    return Reply.array(
        Reply.bulk(command.name()),
        Reply.integer(command.arity()),
        simpleStringSet(flags(command)),
        Reply.integer(range.first()),
        Reply.integer(range.last()),
        Reply.integer(range.step()),
        simpleStringSet(categories(command).stream().map(category -> "@" + category).toList()),
        Reply.set(List.of()),
        Reply.set(keySpecs(command)),
        subcommands.isEmpty() ? Reply.set(subcommands) : Reply.array(subcommands));
  }

  private static List<String> flags(CommandSpec command) {
    List<String> flags = new ArrayList<>();
    for (CommandFlag flag : command.flags()) {
      if (flag.existsInRedis()) {
        flags.add(flag.name().toLowerCase(Locale.ROOT));
      }
    }
    if (!(command.keyPositions() instanceof KeyPositions.Range
        || command.keyPositions() instanceof KeyPositions.ShardedChannels)) {
      flags.add("movablekeys");
    }
    return flags;
  }

  /** Returns the ACL categories that follow from the command's group and flags. */
  static List<String> categories(CommandSpec command) {
    List<String> categories = new ArrayList<>();
    if (!command.group().category().isEmpty()) {
      categories.add(command.group().category());
    }
    for (CommandFlag flag : command.flags()) {
      switch (flag) {
        case WRITE, PUBSUB, BLOCKING -> categories.add(flag.name().toLowerCase(Locale.ROOT));
        case READONLY -> categories.add("read");
        case ADMIN -> categories.addAll(List.of("admin", "dangerous"));
        default -> {}
      }
    }
    categories.add(command.has(CommandFlag.FAST) ? "fast" : "slow");
    return categories;
  }

  /** Returns the key flags. Every key gets the strongest access that any of them needs. */
  static Reply keyFlags(CommandSpec command) {
    return simpleStringSet(
        command.has(CommandFlag.READONLY)
            ? List.of("RO", "access")
            : List.of("RW", "access", "update"));
  }

  /** Returns the key specifications, which tell a client where the keys are among the arguments. */
  private static List<Reply> keySpecs(CommandSpec command) {
    Reply flags = keyFlags(command);
    return switch (command.keyPositions()) {
      case KeyPositions.Range(int first, int last, int step) ->
          step == 0
              ? List.of()
              : List.of(
                  keySpec(flags, index(first), range(last < 0 ? last : last - first, step, 0)));
      case KeyPositions.ShardedChannels _ -> List.of();
      case KeyPositions.Numkeys counted -> List.of(numkeysSpec(flags, counted));
      case KeyPositions.FirstAndNumkeys both ->
          List.of(keySpec(flags, index(1), range(0, 1, 0)), numkeysSpec(flags, both.sources()));
      case KeyPositions.FirstAndStoreOption stored -> {
        List<Reply> specs = new ArrayList<>(List.of(keySpec(flags, index(1), range(0, 1, 0))));
        for (String option : stored.storeOptions()) {
          Reply begin = map("keyword", option, "startfrom", stored.firstOption());
          specs.add(keySpec(flags, search("keyword", begin), range(0, 1, 0)));
        }
        yield specs;
      }
      case KeyPositions.Streams(int earliest) ->
          List.of(
              keySpec(
                  flags,
                  search("keyword", map("keyword", "STREAMS", "startfrom", earliest)),
                  range(/* last= */ -1, /* step= */ 1, /* limit= */ 2)));
    };
  }

  private static Reply numkeysSpec(Reply flags, KeyPositions.Numkeys keys) {
    return keySpec(
        flags,
        index(keys.index()),
        search("keynum", map("keynumidx", 0, "firstkey", 1, "keystep", keys.step())));
  }

  private static Reply keySpec(Reply flags, Reply begin, Reply find) {
    return map("flags", flags, "begin_search", begin, "find_keys", find);
  }

  private static Reply index(int index) {
    return search("index", map("index", index));
  }

  private static Reply range(int last, int step, int limit) {
    return search("range", map("lastkey", last, "keystep", step, "limit", limit));
  }

  private static Reply search(String type, Reply spec) {
    return map("type", type, "spec", spec);
  }

  static Reply docs(CommandTable table, CommandSpec command) {
    List<Reply> fields = new ArrayList<>();
    put(fields, "summary", Reply.bulk(command.summary()));
    put(fields, "group", Reply.bulk(command.group().redisName()));
    if (!command.syntax().isEmpty()) {
      put(fields, "arguments", new SyntaxTree(command.syntax()).reply());
    }
    List<Reply> subcommands = new ArrayList<>();
    for (CommandSpec subcommand : table.subcommands(command)) {
      put(subcommands, subcommand.name(), docs(table, subcommand));
    }
    if (!subcommands.isEmpty()) {
      put(fields, "subcommands", Reply.map(subcommands));
    }
    return Reply.map(fields);
  }

  static Reply help(CommandTable table, CommandSpec command) {
    List<Reply> lines = new ArrayList<>();
    lines.add(
        Reply.status(
            command.name().toUpperCase(Locale.ROOT)
                + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"));
    for (CommandSpec subcommand : table.subcommands(command)) {
      String name = CommandTable.subcommandName(subcommand).toUpperCase(Locale.ROOT);
      lines.add(Reply.status((name + " " + subcommand.syntax()).trim()));
      lines.add(Reply.status("    " + subcommand.summary()));
    }
    return Reply.array(lines);
  }

  static void put(List<Reply> map, String name, Reply value) {
    map.add(Reply.bulk(name));
    map.add(value);
  }

  private static Reply map(Object... namesAndValues) {
    List<Reply> items = new ArrayList<>();
    for (Object item : namesAndValues) {
      items.add(
          switch (item) {
            case Reply reply -> reply;
            case Integer number -> Reply.integer(number);
            default -> Reply.bulk(item.toString());
          });
    }
    return Reply.map(items);
  }

  private static Reply simpleStringSet(List<String> strings) {
    return Reply.set(strings.stream().map(Reply::status).toList());
  }
}
