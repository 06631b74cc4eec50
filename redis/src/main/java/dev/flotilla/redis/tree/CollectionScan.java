package dev.flotilla.redis.tree;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The shared implementation of HSCAN, SSCAN and ZSCAN. */
public final class CollectionScan {
  private static final long DEFAULT_COUNT = 10;

  /** The scan method of a collection. */
  @FunctionalInterface
  public interface Step<T> {
    Slice<T> scan(long cursor, long count);
  }

  private final CommandContext context;
  private final List<ByteString> arguments;
  private final long cursor;

  /** Parses the cursor at once, because an invalid one must be reported before a wrong type. */
  public CollectionScan(CommandContext context, List<ByteString> arguments) {
    this.context = context;
    this.arguments = arguments;
    this.cursor = parseCursor(arguments.get(2));
  }

  /** Parses a cursor as C's {@code strtoul} does, but like Redis refuses a negative one. */
  public static long parseCursor(ByteString argument) {
    String text = argument.toString(StandardCharsets.ISO_8859_1).stripLeading();
    try {
      return text.equals("-0") ? 0 : Long.parseUnsignedLong(text);
    } catch (NumberFormatException notANumber) {
      throw new CommandError("ERR invalid cursor");
    }
  }

  /**
   * Runs one step of the scan, and returns its reply. {@code name} extracts what MATCH is applied
   * to, and {@code value} what follows each name, or is null if elements have no value.
   */
  public <T> Reply reply(
      StoredCollection<T> collection,
      Step<T> step,
      Function<T, ByteString> name,
      @Nullable Function<T, ByteString> value) {
    if (!collection.exists()) {
      return Reply.array(Reply.bulk("0"), Reply.EMPTY_ARRAY);
    }
    long count = DEFAULT_COUNT;
    Glob pattern = null;
    boolean withValues = true;
    Options options = new Options(arguments, 3);
    while (options.hasNext()) {
      switch (options.keyword()) {
        case "MATCH" -> pattern = Glob.of(Arguments.pattern(options.next()));
        case "COUNT" -> count = options.integer();
        case "NOVALUES" -> {
          if (!(collection instanceof TreeHash)) {
            throw new CommandError("ERR NOVALUES option can only be used in HSCAN");
          }
          withValues = false;
        }
        default -> throw Errors.syntax();
      }
      if (count < 1) {
        throw Errors.syntax();
      }
    }
    Slice<T> slice = step.scan(cursor, count);
    List<Reply> found = new ArrayList<>();
    for (T item : slice.items()) {
      if (pattern == null || matches(pattern, name.apply(item))) {
        found.add(Reply.bulk(name.apply(item)));
        if (value != null && withValues) {
          found.add(Reply.bulk(value.apply(item)));
        }
      }
    }
    return Reply.array(Reply.bulk(Integers.format(slice.cursor())), Reply.array(found));
  }

  private boolean matches(Glob pattern, ByteString name) {
    context.chargeWork(pattern.cost(name.size()));
    return pattern.matches(name);
  }
}
