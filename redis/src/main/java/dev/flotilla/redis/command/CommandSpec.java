package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandHandler;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One Redis command or subcommand in the {@link CommandTable}.
 *
 * @param name the name in lower case, such as {@code get} or {@code client|list}
 * @param syntax the syntax that follows the name, such as {@code key [NX | XX]}
 * @param arity the number of arguments including the name, or the negated minimum if it varies
 * @param summary a one-sentence description for the manual
 * @param handler the implementation, or null if the client's connection runs the command
 * @param awaitedType the key type that a blocking command waits for
 * @param plainSet the argument layout of a {@link PlainSet}, or null for other commands
 * @param notifies the command's keyspace notification, or null if it declares none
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
    SessionAction sessionHandling,
    @Nullable KeyType awaitedType,
    PlainSet.@Nullable Form plainSet,
    CommandTrait.@Nullable Notifies notifies,
    @Nullable MultiRule multiRule) {

  public boolean needsCluster() {
    return !has(CommandFlag.RUNS_LOCALLY);
  }

  /** Returns whether the command may change any data that the cluster stores. */
  public boolean mayWrite() {
    return has(CommandFlag.WRITE) || has(CommandFlag.MAY_WRITE);
  }

  /**
   * Returns whether the balancer can serve the command from its cache. Such a command only reads
   * the keys in its arguments, and neither waits nor changes the connection's state.
   */
  public boolean isCacheable() {
    return has(CommandFlag.READONLY)
        && handler != null
        && sessionHandling == SessionAction.NONE
        && !has(CommandFlag.BARRIER)
        && !has(CommandFlag.RUNS_SCRIPT)
        && !mayWrite()
        && (has(CommandFlag.PLAIN_GET) || !keyPositions.equals(KeyPositions.NONE));
  }

  /** Returns whether the names include this command or its parent command, ignoring case. */
  public boolean matchesAnyName(List<ByteString> names) {
    String container = name.split("\\|", 2)[0];
    return names.stream()
        .anyMatch(candidate -> Arguments.is(candidate, name) || Arguments.is(candidate, container));
  }

  public boolean has(CommandFlag flag) {
    return flags.contains(flag);
  }

  /** Returns whether the argument count, which includes the command name, satisfies the arity. */
  public boolean accepts(int argumentCount) {
    return arity < 0 ? argumentCount >= -arity : argumentCount == arity;
  }

  /** Returns the keys among the arguments, and does not throw even if those are invalid. */
  public List<ByteString> keys(List<ByteString> arguments) {
    return keyPositions.keys(arguments);
  }
}
