package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Integers;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A SET, SETEX or PSETEX that can be sent as a blind write, without reading the key or the clock.
 * The key's group measures the TTL from the commit; 0 means that the key does not expire.
 */
public record PlainSet(ByteString value, long ttlMillis) {
  /** A bound far below any overflow. Larger TTLs take the regular handler, which reports one. */
  public static final long MAX_TTL_MILLIS = 1L << 40;

  /** The positions of the value and the TTL in a command's arguments. */
  public enum Form implements CommandTrait {
    /** The value comes first, optionally followed by EX or PX, as in SET. */
    WITH_OPTIONS,
    /** The TTL precedes the value, as in SETEX. The next constant is the same for PSETEX. */
    SECONDS_FIRST,
    MILLISECONDS_FIRST
  }

  /** Parses a plain SET. Returns null for any other call, including an invalid one. */
  public static @Nullable PlainSet parse(
      CommandSpec spec, List<ByteString> arguments, int maxValueBytes) {
    Form form = spec.plainSet();
    if (form == null) {
      return null;
    }
    PlainSet set =
        switch (form) {
          case WITH_OPTIONS -> parseSet(arguments);
          case SECONDS_FIRST -> parseWithTtl(arguments.get(3), arguments.get(2), 1000);
          case MILLISECONDS_FIRST -> parseWithTtl(arguments.get(3), arguments.get(2), 1);
        };
    return set == null || set.value.size() > maxValueBytes ? null : set;
  }

  private static @Nullable PlainSet parseSet(List<ByteString> arguments) {
    if (arguments.size() == 3) {
      return new PlainSet(arguments.get(2), 0);
    }
    if (arguments.size() != 5) {
      return null;
    }
    if (Arguments.is(arguments.get(3), "EX")) {
      return parseWithTtl(arguments.get(2), arguments.get(4), 1000);
    }
    return Arguments.is(arguments.get(3), "PX")
        ? parseWithTtl(arguments.get(2), arguments.get(4), 1)
        : null;
  }

  private static @Nullable PlainSet parseWithTtl(
      ByteString value, ByteString ttl, long unitMillis) {
    long units = Integers.parse(ttl).orElse(0);
    return units < 1 || units > MAX_TTL_MILLIS / unitMillis
        ? null
        : new PlainSet(value, units * unitMillis);
  }
}
