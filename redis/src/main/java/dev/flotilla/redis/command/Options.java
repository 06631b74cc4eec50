package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.CommandError;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over a command's arguments. Reading beyond the last one throws Redis's syntax error, and
 * a bad value throws the {@link CommandError} of {@link Arguments}. So the first error is that of
 * the leftmost bad argument, as in Redis.
 *
 * {@snippet :
 * Options options = new Options(arguments, 2);
 * while (options.hasNext()) {
 *   switch (options.keyword()) {
 *     case "MATCH" -> pattern = options.next();
 *     case "COUNT" -> count = options.integer();
 *     default -> throw Errors.syntax();
 *   }
 * }
 * }
 */
public final class Options {
  private final List<ByteString> arguments;
  private int position;

  public Options(List<ByteString> arguments, int first) {
    this.arguments = arguments;
    this.position = first;
  }

  public boolean hasNext() {
    return position < arguments.size();
  }

  public int remaining() {
    return arguments.size() - position;
  }

  public ByteString next() {
    require(1);
    return arguments.get(position++);
  }

  /** Consumes and returns the next {@code count} arguments. */
  public List<ByteString> next(long count) {
    require(count);
    int from = position;
    position += (int) count;
    return arguments.subList(from, position);
  }

  /** Consumes and returns all remaining arguments, if any. */
  public List<ByteString> rest() {
    return next(remaining());
  }

  /** Consumes the next argument and returns true if it equals the keyword, ignoring case. */
  public boolean take(String keyword) {
    return take(keyword, 0);
  }

  /** Like {@link #take(String)}, but only if at least {@code values} arguments follow. */
  public boolean take(String keyword, int values) {
    boolean found = remaining() > values && Arguments.is(arguments.get(position), keyword);
    position += found ? 1 : 0;
    return found;
  }

  /** Consumes the next argument if it names a constant, and returns that constant, or null. */
  public <E extends Enum<E>> @Nullable E takeOneOf(List<E> choices) {
    for (E choice : choices) {
      if (take(choice.name())) {
        return choice;
      }
    }
    return null;
  }

  /** Consumes the given keyword, or throws a syntax error if the next argument is anything else. */
  public Options expect(String keyword) {
    if (!take(keyword)) {
      throw Errors.syntax();
    }
    return this;
  }

  /** Consumes the next argument and returns it in upper case, for use in a {@code switch}. */
  public String keyword() {
    return Arguments.keyword(next());
  }

  public long integer() {
    return Arguments.integer(next());
  }

  /** Consumes an integer between the inclusive bounds, or fails with the given error text. */
  public long integer(long min, long max, String error) {
    return Arguments.integer(next(), min, max, error);
  }

  /**
   * Throws a syntax error unless at least {@code count} arguments remain. Use this where Redis
   * checks the number of an option's values before parsing them.
   */
  public Options require(long count) {
    if (count > remaining()) {
      throw Errors.syntax();
    }
    return this;
  }

  /** Throws a syntax error if any arguments remain. */
  public void expectEnd() {
    if (hasNext()) {
      throw Errors.syntax();
    }
  }
}
