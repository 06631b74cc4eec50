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

  /**
   * @param first the index of the first argument to read
   */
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

  /** So many arguments, such as the keys that follow their number. */
  public List<ByteString> next(long count) {
    require(count);
    int from = position;
    position += (int) count;
    return arguments.subList(from, position);
  }

  /** All arguments that are left, which may be none. */
  public List<ByteString> rest() {
    return next(remaining());
  }

  /** Passes the next argument if it is this word, in either case. */
  public boolean take(String word) {
    return take(word, 0);
  }

  /** The same for an option that counts as one only if at least so many values follow it. */
  public boolean take(String word, int values) {
    boolean found = remaining() > values && Arguments.is(arguments.get(position), word);
    position += found ? 1 : 0;
    return found;
  }

  /** Passes the next argument if it is the name of one of these constants, and returns that. */
  public <E extends Enum<E>> @Nullable E takeOneOf(List<E> choices) {
    for (E choice : choices) {
      if (take(choice.name())) {
        return choice;
      }
    }
    return null;
  }

  /** Passes the next argument, which must be this word. */
  public Options expect(String word) {
    if (!take(word)) {
      throw Errors.syntax();
    }
    return this;
  }

  /** The next argument in upper case, for a {@code switch}. */
  public String keyword() {
    return Arguments.keyword(next());
  }

  public long integer() {
    return Arguments.integer(next());
  }

  /** An integer from {@code min} to {@code max}. The error replaces those of a bad value. */
  public long integer(long min, long max, String error) {
    return Arguments.integer(next(), min, max, error);
  }

  /** Refuses fewer arguments, where Redis counts an option's values before it looks at them. */
  public Options require(long count) {
    if (count > remaining()) {
      throw Errors.syntax();
    }
    return this;
  }

  /** Refuses further arguments. */
  public void end() {
    if (hasNext()) {
      throw Errors.syntax();
    }
  }
}
