package dev.flotilla.redis.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Integers;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A SET, SETEX or PSETEX that needs neither the key nor the time: its group counts the time to live
 * from the commit.
 *
 * @param ttlMillis 0 = no expiry
 */
public record PlainSet(ByteString value, long ttlMillis) {
  /** Far from any overflow, whose errors are left to the command's handler. */
  private static final long MAX_TTL = 1L << 40;

  /** Where a command has its value and its time to live. */
  public enum Form implements CommandTrait {
    /** The value, and then perhaps EX or PX. */
    WITH_OPTIONS,
    SECONDS_FIRST,
    MILLISECONDS_FIRST
  }

  /** Null for any other command, and for one whose handler would find an error. */
  public static @Nullable PlainSet parse(
      CommandSpec spec, List<ByteString> arguments, int maxValueBytes) {
    Form form = spec.plainSet();
    if (form == null) {
      return null;
    }
    PlainSet set =
        switch (form) {
          case WITH_OPTIONS -> ofSet(arguments);
          case SECONDS_FIRST -> expiring(arguments.get(3), arguments.get(2), 1000);
          case MILLISECONDS_FIRST -> expiring(arguments.get(3), arguments.get(2), 1);
        };
    return set == null || set.value.size() > maxValueBytes ? null : set;
  }

  private static @Nullable PlainSet ofSet(List<ByteString> arguments) {
    if (arguments.size() == 3) {
      return new PlainSet(arguments.get(2), 0);
    }
    if (arguments.size() != 5) {
      return null;
    }
    if (Arguments.is(arguments.get(3), "EX")) {
      return expiring(arguments.get(2), arguments.get(4), 1000);
    }
    return Arguments.is(arguments.get(3), "PX")
        ? expiring(arguments.get(2), arguments.get(4), 1)
        : null;
  }

  private static @Nullable PlainSet expiring(ByteString value, ByteString ttl, long unitMillis) {
    long units = Integers.parse(ttl).orElse(0);
    return units < 1 || units > MAX_TTL / unitMillis
        ? null
        : new PlainSet(value, units * unitMillis);
  }
}
