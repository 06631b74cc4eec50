package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandHandler;
import java.util.List;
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
 */
public record CommandSpec(
    String name,
    String syntax,
    CommandGroup group,
    int arity,
    Set<CommandFlag> flags,
    KeyPositions keyPositions,
    String summary,
    @Nullable CommandHandler handler) {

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
