package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Integers;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;

/** Which of a command's arguments are keys. The command's name has the index 0. */
public sealed interface KeyPositions {
  KeyPositions NONE = new Range(0, 0, 0);

  /** As in GET. */
  KeyPositions FIRST = new Range(1, 1, 1);

  /** As in RENAME. */
  KeyPositions FIRST_TWO = new Range(1, 2, 1);

  /** As in DEL. */
  KeyPositions ALL = new Range(1, -1, 1);

  /** As in BLPOP. */
  KeyPositions ALL_BUT_LAST = new Range(1, -2, 1);

  /** As in XREAD. */
  KeyPositions STREAMS = new Streams(1);

  /** The keys among these arguments. Arguments that make no sense have none. */
  List<ByteString> keys(List<ByteString> arguments);

  /** The number of keys is at this index, and they follow it, as in EVAL. */
  static KeyPositions counted(int index) {
    return new Counted(index, 1);
  }

  /** A destination, and then counted keys, as in ZUNIONSTORE. */
  static KeyPositions firstAndCounted(int index) {
    return new FirstAndCounted(new Counted(index, 1));
  }

  /** Keys at fixed places. A negative {@code last} counts from the end. */
  record Range(int first, int last, int step) implements KeyPositions {
    /** The number of keys among so many arguments. */
    public int count(int arguments) {
      int end = Math.min(last < 0 ? arguments + last + 1 : last + 1, arguments);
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

  /** See {@link #counted}. The step is 2 where a value follows each key, as in MSETEX. */
  record Counted(int index, int step) implements KeyPositions {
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

  /** See {@link #firstAndCounted}. */
  record FirstAndCounted(Counted sources) implements KeyPositions {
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
   * A source, and perhaps a destination among the options, as in SORT. The last one counts.
   *
   * @param firstOption its index
   * @param storing the options that a destination follows
   * @param values how many values any other option has
   */
  record FirstAndStored(int firstOption, List<String> storing, ToIntFunction<String> values)
      implements KeyPositions {
    @Override
    public List<ByteString> keys(List<ByteString> arguments) {
      List<ByteString> keys = FIRST.keys(arguments);
      for (int i = firstOption; i < arguments.size() - 1; i++) {
        String option = Arguments.keyword(arguments.get(i));
        if (storing.contains(option)) {
          keys = List.of(arguments.get(1), arguments.get(++i));
        } else {
          i += values.applyAsInt(option);
        }
      }
      return keys;
    }

    public boolean hasDestination(List<ByteString> arguments) {
      return keys(arguments).size() > 1;
    }
  }

  /**
   * The first half of what follows the word STREAMS.
   *
   * @param earliest the first index that the word can have
   */
  record Streams(int earliest) implements KeyPositions {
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

  /** Sharded channels, whose positions Redis gives like those of keys. */
  record OfChannels(Range channels) implements KeyPositions {
    @Override
    public List<ByteString> keys(List<ByteString> arguments) {
      return List.of();
    }
  }
}
