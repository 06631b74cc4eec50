package dev.flotilla.redis.command;

import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.KeyType;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A command that {@link CommandTable.Builder#define} has begun. Its last step, {@link #runs} or
 * {@link #runsInSession}, adds it to the table. The arity and the key positions follow from the
 * {@linkplain SyntaxTree syntax}.
 */
public final class CommandDefinition {
  private final CommandTable.Builder table;
  private final CommandGroup group;
  private final String usage;
  private final String summary;
  private final Set<CommandFlag> flags = EnumSet.noneOf(CommandFlag.class);
  private int arity;
  private @Nullable KeyPositions keys;
  private SessionAction action = SessionAction.NONE;
  private @Nullable KeyType awaitedType;
  private PlainSet.@Nullable Form plainSet;
  private CommandTrait.@Nullable Notifies notifies;
  private @Nullable MultiRule multiRule;

  CommandDefinition(CommandTable.Builder table, CommandGroup group, String usage, String summary) {
    this.table = table;
    this.group = group;
    this.usage = usage;
    this.summary = summary;
  }

  /** Adds to the command's traits. */
  public CommandDefinition traits(CommandTrait... traits) {
    for (CommandTrait trait : traits) {
      switch (trait) {
        case CommandFlag flag -> flags.add(flag);
        case SessionAction sessionAction -> action = sessionAction;
        case CommandTrait.Notifies event -> notifies = event;
        case MultiRule rule -> multiRule = rule;
        case PlainSet.Form form -> plainSet = form;
        case CommandTrait.WaitsFor awaited -> {
          awaitedType = awaited.type();
          flags.add(CommandFlag.BLOCKING);
          flags.add(CommandFlag.BARRIER);
        }
      }
    }
    return this;
  }

  /** Sets the {@linkplain CommandSpec#arity arity}, where Redis's is not that of the syntax. */
  public CommandDefinition arity(int arity) {
    this.arity = arity;
    return this;
  }

  /** Sets the key positions, where the syntax does not show them. */
  public CommandDefinition keys(KeyPositions keys) {
    this.keys = keys;
    return this;
  }

  /** Adds the command to the table, as one that the engine runs. */
  public CommandSpec runs(CommandHandler handler) {
    return add(handler);
  }

  /** Adds the command to the table, as one that the client's connection runs by itself. */
  public CommandSpec runsInSession(SessionAction action) {
    this.action = action;
    return add(null);
  }

  private CommandSpec add(@Nullable CommandHandler handler) {
    if (flags.contains(CommandFlag.WRITE) && !flags.contains(CommandFlag.DENYOOM)) {
      // Such a write is assumed to free space, so it is allowed on a full disk.
      flags.add(CommandFlag.ALLOWED_ON_FULL_DISK);
    }
    String[] nameAndSyntax = usage.split(" ", 2);
    String name = nameAndSyntax[0].toLowerCase(Locale.ROOT);
    String syntax = nameAndSyntax.length > 1 ? nameAndSyntax[1] : "";
    SyntaxTree tree = new SyntaxTree(syntax);
    int nameWords = name.contains("|") ? 2 : 1;
    CommandSpec command =
        new CommandSpec(
            name,
            syntax,
            group,
            arity != 0 ? arity : tree.arity(nameWords),
            flags,
            keys != null ? keys : tree.keyPositions(nameWords),
            summary,
            handler,
            action,
            awaitedType,
            plainSet,
            notifies,
            multiRule);
    table.add(command);
    return command;
  }
}
