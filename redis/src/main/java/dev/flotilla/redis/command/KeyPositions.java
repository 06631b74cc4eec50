package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Integers;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * Describes which arguments of a Redis command are keys, like Redis's key specifications. The
 * command name is at index 0.
 */
public sealed interface KeyPositions {
  KeyPositions NONE = new Range(0, 0, 0);

  /** The first argument is the only key, as in GET. */
  KeyPositions FIRST = new Range(/* first= */ 1, /* last= */ 1, /* step= */ 1);

  /** The first two arguments are keys, as in RENAME. */
  KeyPositions FIRST_TWO = new Range(/* first= */ 1, /* last= */ 2, /* step= */ 1);

  /** Returns the keys among the arguments, or an empty list if the arguments are malformed. */
  List<ByteString> keys(List<ByteString> arguments);

  /** Keys at fixed positions. A negative {@code last} counts from the end. */
  record Range(int first, int last, int step) implements KeyPositions {
    /** Returns the number of keys in a call with the given number of arguments. */
    public int count(int argumentCount) {
      int end = Math.min(last < 0 ? argumentCount + last + 1 : last + 1, argumentCount);
      return step == 0 || end <= first ? 0 : Math.ceilDiv(end - first, step);
    }

    @Override
    public List<ByteString> keys(List<ByteString> arguments) {
      int end = Math.min(last < 0 ? arguments.size() + last + 1 : last + 1, arguments.size());
      if (step == 0 || end <= first) {
        return List.of();
      }
      if (end - first <= step) {
        return List.of(arguments.get(first));
      }
      List<ByteString> keys = new ArrayList<>();
      for (int i = first; i < end; i += step) {
        keys.add(arguments.get(i));
      }
      return keys;
    }
  }

  /** Keys after a count at {@code index}. The step is 2 if a value follows each, as in MSETEX. */
  record Numkeys(int index, int step) implements KeyPositions {
    @Override
    public List<ByteString> keys(List<ByteString> arguments) {
      long count = index < arguments.size() ? Integers.parse(arguments.get(index)).orElse(0) : 0;
      if (count <= 0 || count > (arguments.size() - index - 1) / step) {
        return List.of();
      }
      return step == 1
          ? arguments.subList(index + 1, index + 1 + (int) count)
          : new Range(index + 1, index + step * (int) count, step).keys(arguments);
    }
  }

  /** A destination key, followed by a key count and the source keys. */
  record FirstAndNumkeys(Numkeys sources) implements KeyPositions {
    @Override
    public List<ByteString> keys(List<ByteString> arguments) {
      List<ByteString> counted = sources.keys(arguments);
      if (counted.isEmpty()) {
        return counted;
      }
      List<ByteString> keys = new ArrayList<>(counted);
      keys.addFirst(arguments.get(1));
      return keys;
    }
  }

  /**
   * A source key and an optional destination key among the options, as in SORT with STORE. If
   * several destinations are given, the last one is used.
   *
   * @param storeOptions the options that are followed by a destination key
   * @param valueCount returns the number of values that follow any other option
   */
  record FirstAndStoreOption(
      int firstOption, List<String> storeOptions, ToIntFunction<String> valueCount)
      implements KeyPositions {
    @Override
    public List<ByteString> keys(List<ByteString> arguments) {
      List<ByteString> keys = FIRST.keys(arguments);
      for (int i = firstOption; i < arguments.size() - 1; i++) {
        String option = Arguments.keyword(arguments.get(i));
        if (storeOptions.contains(option)) {
          keys = List.of(arguments.get(1), arguments.get(++i));
        } else {
          i += valueCount.applyAsInt(option);
        }
      }
      return keys;
    }

    public boolean hasDestination(List<ByteString> arguments) {
      return keys(arguments).size() > 1;
    }
  }

  /** Keys that make up the first half of the arguments after the STREAMS keyword. */
  record Streams(int minKeywordIndex) implements KeyPositions {
    @Override
    public List<ByteString> keys(List<ByteString> arguments) {
      for (int i = 1; i < arguments.size(); i++) {
        if (Arguments.is(arguments.get(i), "GROUP")) {
          i += 2; // a group or a consumer may be named "streams"
        } else if (Arguments.is(arguments.get(i), "STREAMS")) {
          return arguments.subList(i + 1, i + 1 + (arguments.size() - i - 1) / 2);
        }
      }
      return List.of();
    }
  }

  /** The positions of sharded Pub/Sub channels, which Redis reports as key positions. */
  record ShardedChannels(Range channels) implements KeyPositions {
    public static final KeyPositions ONE = new ShardedChannels(new Range(1, /* last= */ 1, 1));
    public static final KeyPositions ALL = new ShardedChannels(new Range(1, /* last= */ -1, 1));

    @Override
    public List<ByteString> keys(List<ByteString> arguments) {
      return List.of();
    }
  }
}
