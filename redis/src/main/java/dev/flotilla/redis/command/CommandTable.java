package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** An immutable registry of all Redis commands and subcommands, by case-insensitive name. */
public final class CommandTable {
  private static final int BUCKETS = 1024;

  private record Row(CommandSpec command, List<CommandSpec> subcommands) {}

  /** A hash table with open addressing, so that a case-insensitive lookup allocates nothing. */
  private final @Nullable Row[] rows = new Row[BUCKETS];

  private final List<CommandSpec> commands = new ArrayList<>();

  private CommandTable() {}

  public static Builder builder() {
    return new Builder();
  }

  /** Returns the invoked command or subcommand, or null if there is none. Ignores the arity. */
  public @Nullable CommandSpec find(List<ByteString> arguments) {
    Row row = rows[findBucket(arguments.getFirst())];
    if (row == null) {
      return null;
    }
    if (row.subcommands.isEmpty() || arguments.size() == 1) {
      return row.command;
    }
    for (CommandSpec subcommand : row.subcommands) {
      if (Arguments.is(arguments.get(1), subcommandName(subcommand))) {
        return subcommand;
      }
    }
    return null;
  }

  /** Returns Redis's error for an unknown command or subcommand, or for a wrong arity. */
  public Reply invalidCallError(List<ByteString> arguments) {
    CommandSpec command = find(arguments);
    if (command != null) {
      return Errors.arity(command.name()).reply();
    }
    Row row = rows[findBucket(arguments.getFirst())];
    return MissingCommands.explain(
        row == null
            ? Errors.unknownCommand(arguments)
            : Errors.unknownSubcommand(row.command.name(), arguments.get(1)).reply(),
        arguments);
  }

  /** Returns the top-level commands, sorted by name. */
  public List<CommandSpec> commands() {
    return Collections.unmodifiableList(commands);
  }

  /** Returns the subcommands of a command such as CLIENT, sorted by name. */
  public List<CommandSpec> subcommands(CommandSpec command) {
    Row row = rows[findBucket(ByteString.copyFromUtf8(command.name()))];
    return row == null ? List.of() : row.subcommands;
  }

  /** Returns all commands, each followed by its subcommands. */
  public List<CommandSpec> all() {
    List<CommandSpec> all = new ArrayList<>();
    for (CommandSpec command : commands) {
      all.add(command);
      all.addAll(subcommands(command));
    }
    return all;
  }

  static String subcommandName(CommandSpec command) {
    return command.name().substring(command.name().indexOf('|') + 1);
  }

  /** Returns the index of the name's bucket, or of the empty one where it would be inserted. */
  private int findBucket(ByteString name) {
    int hash = 0;
    for (int i = Math.min(name.size(), 32) - 1; i >= 0; i--) {
      hash = hash * 31 + Arguments.upperCase(name.byteAt(i));
    }
    int bucket = hash & (BUCKETS - 1);
    while (rows[bucket] instanceof Row row && !Arguments.is(name, row.command.name())) {
      bucket = (bucket + 1) & (BUCKETS - 1);
    }
    return bucket;
  }

  public static final class Builder {
    private final NavigableMap<String, CommandSpec> added = new TreeMap<>();
    private final Set<String> parents = new HashSet<>();
    private CommandGroup group = CommandGroup.SERVER;

    private Builder() {}

    /** Sets the documentation group of the commands that are added next. */
    public Builder group(CommandGroup group) {
      this.group = group;
      return this;
    }

    /**
     * Begins a command or a subcommand, whose parent must also be added before the table is built.
     *
     * @param usage the name and the syntax, such as {@code CLIENT|SETNAME name}
     * @param summary one sentence for COMMAND DOCS and the manual
     */
    public CommandDefinition define(String usage, String summary) {
      return new CommandDefinition(this, group, usage, summary);
    }

    void add(CommandSpec command) {
      if (added.put(command.name(), command) != null) {
        throw new IllegalArgumentException("the command " + command.name() + " is defined twice");
      }
      if (command.name().contains("|")) {
        parents.add(command.name().substring(0, command.name().indexOf('|')));
      }
    }

    /** Adds a command such as CLIENT, which does nothing without a subcommand, and runs locally. */
    public void container(String name, String summary) {
      define(name, summary)
          .arity(-2)
          .traits(CommandFlag.RUNS_LOCALLY)
          .runsInSession(SessionAction.NONE);
    }

    /** Adds COMMAND and the HELP subcommands, and builds the table. May be called only once. */
    public CommandTable build() {
      CommandTable table = new CommandTable();
      Introspection introspection = new Introspection(table);
      introspection.register(this);
      for (String name : List.copyOf(parents)) {
        CommandSpec parent = added.get(name);
        if (parent == null) {
          throw new IllegalStateException("the subcommands of " + name + " have no command");
        }
        introspection.registerHelp(this, parent);
      }
      for (CommandSpec command : added.values()) {
        String name = command.name();
        if (name.indexOf('|') < 0) {
          table.rows[table.findBucket(ByteString.copyFromUtf8(name))] =
              new Row(command, subcommandsOf(name));
          table.commands.add(command);
        }
      }
      return table;
    }

    private List<CommandSpec> subcommandsOf(String name) {
      return parents.contains(name)
          ? List.copyOf(added.subMap(name + "|", name + "}").values())
          : List.of();
    }
  }
}
