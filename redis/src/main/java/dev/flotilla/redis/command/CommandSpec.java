package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.KeyType;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One row of the {@link CommandTable}.
 *
 * @param name in lower case, such as {@code get} or {@code client|list}
 * @param syntax what follows the name, such as {@code key [NX | XX]}
 * @param arity the number of arguments with the name; if negative, the least number
 * @param summary one sentence for the manual
 * @param handler null if the session or the connection runs the command
 * @param awaitedType what a blocking command waits for
 * @param plainSet how to tell whether a call needs no read; null if each does
 * @param notifies null if it has no event of its own
 * @param level of the cluster that it needs; 0 = it needs no cluster
 */
public record CommandSpec(
    String name,
    String syntax,
    CommandGroup group,
    int arity,
    Set<CommandFlag> flags,
    KeyPositions keyPositions,
    String summary,
    @Nullable CommandHandler handler,
    SessionAction action,
    @Nullable KeyType awaitedType,
    PlainSet.@Nullable Form plainSet,
    CommandTrait.@Nullable Notifies notifies,
    int level) {

  static CommandSpec of(
      String usage,
      CommandGroup group,
      int arity,
      KeyPositions keys,
      String summary,
      @Nullable CommandHandler handler,
      CommandTrait... traits) {
    Set<CommandFlag> flags = EnumSet.noneOf(CommandFlag.class);
    SessionAction action = SessionAction.NONE;
    KeyType awaitedType = null;
    PlainSet.Form plainSet = null;
    CommandTrait.Notifies notifies = null;
    int level = Levels.V0_4;
    for (CommandTrait trait : traits) {
      switch (trait) {
        case CommandFlag flag -> flags.add(flag);
        case SessionAction own -> action = own;
        case CommandTrait.Notifies event -> notifies = event;
        case PlainSet.Form form -> plainSet = form;
        case CommandTrait.Level needed -> level = needed.number();
        case CommandTrait.WaitsFor awaited -> {
          awaitedType = awaited.type();
          flags.add(CommandFlag.BLOCKING);
          flags.add(CommandFlag.BARRIER);
        }
      }
    }
    if (flags.contains(CommandFlag.WRITE) && !flags.contains(CommandFlag.DENYOOM)) {
      flags.add(CommandFlag.MAKES_ROOM);
    }
    String[] words = usage.split(" ", 2);
    String name = words[0].toLowerCase(Locale.ROOT);
    String syntax = words.length > 1 ? words[1] : "";
    return new CommandSpec(
        name,
        syntax,
        group,
        arity,
        flags,
        keys,
        summary,
        handler,
        action,
        awaitedType,
        plainSet,
        notifies,
        level);
  }

  public boolean needsCluster() {
    return level > 0;
  }

  /** Whether it may change anything that the cluster stores. */
  public boolean mayWrite() {
    return has(CommandFlag.WRITE) || has(CommandFlag.MAY_WRITE);
  }

  /** Whether it only reads the keys that it names, and neither waits nor changes its connection. */
  public boolean suitsCache() {
    return has(CommandFlag.READONLY)
        && handler != null
        && action == SessionAction.NONE
        && !has(CommandFlag.BARRIER)
        && !has(CommandFlag.RUNS_SCRIPT)
        && !mayWrite()
        && (has(CommandFlag.PLAIN_GET) || !keyPositions.equals(KeyPositions.NONE));
  }

  /** Whether one of the names, in either case, is its own or that of its container. */
  public boolean isAmong(List<ByteString> names) {
    String container = name.split("\\|", 2)[0];
    return names.stream()
        .anyMatch(word -> Arguments.is(word, name) || Arguments.is(word, container));
  }

  public boolean has(CommandFlag flag) {
    return flags.contains(flag);
  }

  /** Whether so many arguments, with the name, fit the arity. */
  public boolean accepts(int arguments) {
    return arity < 0 ? arguments >= -arity : arguments == arity;
  }

  /** The keys that these arguments name. It never throws. */
  public List<ByteString> keys(List<ByteString> arguments) {
    return keyPositions.keys(arguments);
  }
}
