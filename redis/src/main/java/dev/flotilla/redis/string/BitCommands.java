package dev.flotilla.redis.string;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.USES_STRING_RANGE;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/** The commands that treat a string as a bitmap. Bit 0 is the first byte's most significant. */
public final class BitCommands {
  private static final String BAD_OFFSET = "ERR bit offset is not an integer or out of range";

  /** The offset of the last bit in the largest string that Redis allows. */
  private static final long MAX_OFFSET = (1L << 32) - 1;

  private static final long FIRST_WINDOW_BITS = 8 * (16 << 10);

  private BitCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.BITMAP);
    api.define("GETBIT key offset", "Returns one bit of a string.")
        .traits(READONLY, FAST, USES_STRING_RANGE)
        .runs(BitCommands::getbit);
    api.define("SETBIT key offset value", "Sets or clears one bit, and returns the old one.")
        .traits(WRITE, DENYOOM, USES_STRING_RANGE, notifies(KeyEvent.SETBIT))
        .runs(BitCommands::setbit);
    api.define("BITCOUNT key [start end [BYTE | BIT]]", "Counts the bits that are set.")
        .traits(READONLY, USES_STRING_RANGE)
        .runs(BitCommands::bitcount);
    api.define(
            "BITPOS key bit [start [end [BYTE | BIT]]]",
            "Finds the first bit that is set, or the first that is clear.")
        .traits(READONLY, USES_STRING_RANGE)
        .runs(BitCommands::bitpos);
    api.define(
            "BITFIELD key [(GET encoding offset | SET encoding offset value | INCRBY encoding offset increment | OVERFLOW (WRAP | SAT | FAIL)) ...]",
            "Reads, writes and adds to integers of any width in a string.")
        .traits(WRITE, DENYOOM, USES_STRING_RANGE, notifies(KeyEvent.SETBIT))
        .runs((context, arguments) -> BitFields.run(context, arguments, /* readOnly= */ false));
    api.define(
            "BITFIELD_RO key [GET encoding offset ...]", "Reads integers of any width in a string.")
        .traits(READONLY, FAST, USES_STRING_RANGE)
        .runs((context, arguments) -> BitFields.run(context, arguments, /* readOnly= */ true));
  }

  /** Parses an offset given in multiples of {@code unit} bits, and returns it in bits. */
  static long offset(ByteString argument, int unit) {
    return Arguments.integer(argument, 0, MAX_OFFSET / unit, BAD_OFFSET) * unit;
  }

  /** Returns whether a bit is set. Bits beyond the end of the string are clear. */
  static boolean bit(ByteString value, long offset) {
    return offset < value.size() * 8L && (value.byteAt((int) (offset >> 3)) & mask(offset)) != 0;
  }

  /**
   * Replaces the {@code width} bits at {@code offset} by the low bits of {@code number}. The bits
   * must be within the string.
   */
  static void writeBits(StoredString string, long offset, int width, long number) {
    int first = (int) (offset >> 3);
    byte[] bytes = string.read(first, (offset + width + 7) >> 3).toByteArray();
    for (int i = 0; i < width; i++) {
      int index = (int) ((offset + i) >> 3) - first;
      boolean set = ((number >> (width - 1 - i)) & 1) != 0;
      bytes[index] =
          (byte) (set ? bytes[index] | mask(offset + i) : bytes[index] & ~mask(offset + i));
    }
    string.write(first, UnsafeByteOperations.unsafeWrap(bytes));
  }

  private static int mask(long offset) {
    return 0x80 >> (int) (offset & 7);
  }

  private static boolean bit(StoredString string, long offset) {
    return bit(string.read(offset >> 3, (offset >> 3) + 1), offset & 7);
  }

  private static Reply getbit(CommandContext context, List<ByteString> arguments) {
    long offset = offset(arguments.get(2), 1);
    return Reply.flag(bit(StoredString.openRanges(context, arguments.get(1)), offset));
  }

  private static Reply setbit(CommandContext context, List<ByteString> arguments) {
    long offset = offset(arguments.get(2), 1);
    boolean set =
        Arguments.integer(arguments.get(3), 0, 1, "ERR bit is not an integer or out of range") == 1;
    StoredString string = StoredString.openRanges(context, arguments.get(1));
    boolean wasSet = bit(string, offset);
    if (set != wasSet || offset >= string.size() * 8L) {
      string.pad(offset >> 3, 1);
      writeBits(string, offset, 1, set ? 1 : 0);
      string.save();
    }
    return Reply.flag(wasSet);
  }

  private static Reply bitcount(CommandContext context, List<ByteString> arguments) {
    Options range = new Options(arguments, 2);
    if (range.remaining() == 1 || range.remaining() > 3) {
      throw Errors.syntax();
    }
    long start = range.hasNext() ? range.integer() : 0;
    long end = range.hasNext() ? range.integer() : -1;
    int unit = unit(range);
    StoredString value = StoredString.openRanges(context, arguments.get(1));
    if (!value.exists() || (start < 0 && start > end)) {
      return Reply.ZERO;
    }
    Range bits = Range.of(value.size(), start, end, unit);
    long[] count = {0};
    bits.scan(
        value,
        span -> {
          count[0] += span.count();
          return true;
        });
    return Reply.integer(count[0]);
  }

  private static Reply bitpos(CommandContext context, List<ByteString> arguments) {
    long wanted = Arguments.integer(arguments.get(2));
    if (wanted != 0 && wanted != 1) {
      throw new CommandError("ERR The bit argument must be 1 or 0.");
    }
    boolean set = wanted == 1;
    Options range = new Options(arguments, 3);
    if (range.remaining() > 3) {
      throw Errors.syntax();
    }
    long start = range.hasNext() ? range.integer() : 0;
    // Redis validates the unit before it parses the end index.
    ByteString end = range.hasNext() ? range.next() : null;
    int unit = unit(range);
    long last = end == null ? -1 : Arguments.integer(end);
    StoredString value = StoredString.openRanges(context, arguments.get(1));
    if (!value.exists()) {
      return Reply.integer(set ? -1 : 0);
    }
    Range bits = Range.of(value.size(), start, last, unit);
    // The window grows, so that a large string is read only about as far as the bit.
    long window = FIRST_WINDOW_BITS;
    for (long at = bits.from; at < bits.to && !value.hasMissingPages(); at += window, window *= 4) {
      long found = new Range(at, Math.min(bits.to, at + window)).find(value, set);
      if (found >= 0) {
        return Reply.integer(found);
      }
    }
    // Without an end index, the string is treated as padded with zeros.
    return Reply.integer(set || end != null || bits.from >= bits.to ? -1 : bits.to);
  }

  private static int unit(Options range) {
    return switch (range.hasNext() ? range.keyword() : "BYTE") {
      case "BYTE" -> 8;
      case "BIT" -> 1;
      default -> throw Errors.syntax();
    };
  }

  /** The bits from {@code from} (inclusive) to {@code to} (exclusive). */
  private record Range(long from, long to) {
    static Range of(int stringBytes, long start, long end, int unit) {
      long length = stringBytes * 8L / unit;
      long first = Math.min(StringCommands.resolveIndex(start, length), length);
      long last = Math.min(StringCommands.resolveIndex(end, length), length - 1);
      return new Range(first * unit, (last + 1) * unit);
    }

    /** Visits the stored pieces of the range, between which all bits are clear. */
    void scan(StoredString string, Predicate<Span> visitor) {
      if (from < to) {
        string.scan(
            from >> 3,
            (to + 7) >> 3,
            (offset, bytes) ->
                visitor.test(
                    new Span(
                        Math.max(from, offset * 8L),
                        Math.min(to, (offset + bytes.size()) * 8L),
                        bytes.asReadOnlyByteBuffer().slice())));
      }
    }

    /** Returns the offset of the first bit with this value, or -1. */
    long find(StoredString string, boolean set) {
      long[] next = {from};
      long[] found = {-1};
      scan(
          string,
          span -> {
            found[0] = !set && span.from > next[0] ? next[0] : span.find(set);
            next[0] = span.to;
            return found[0] < 0;
          });
      return found[0] < 0 && !set && next[0] < to ? next[0] : found[0];
    }
  }

  /** A range of bits, and the bytes that contain them. */
  private record Span(long from, long to, ByteBuffer bytes) {
    long count() {
      long count = 0;
      for (long at = from; at < to; ) {
        if (hasWholeByteAt(at) && at + Long.SIZE <= to) {
          count += Long.bitCount(bytes.getLong(indexOf(at)));
          at += Long.SIZE;
        } else if (hasWholeByteAt(at)) {
          count += Integer.bitCount(byteAt(at) & 0xff);
          at += 8;
        } else {
          count += bit(at++) ? 1 : 0;
        }
      }
      return count;
    }

    long find(boolean set) {
      for (long at = from; at < to; ) {
        if (hasWholeByteAt(at) && byteAt(at) == (set ? 0 : -1)) {
          at += 8;
        } else if (bit(at) == set) {
          return at;
        } else {
          at++;
        }
      }
      return -1;
    }

    int indexOf(long offset) {
      return (int) ((offset >> 3) - (from >> 3));
    }

    byte byteAt(long offset) {
      return bytes.get(indexOf(offset));
    }

    boolean bit(long offset) {
      return (byteAt(offset) & mask(offset)) != 0;
    }

    boolean hasWholeByteAt(long offset) {
      return (offset & 7) == 0 && offset + 8 <= to;
    }
  }
}
