package dev.flotilla.redis.string;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.READS_STRINGS;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.KeyType;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The commands that treat a string as a bitmap. Bit 0 is the most significant bit of the first
 * byte. Before running a command, the balancer fetches its keys from the nodes. It omits large
 * values unless the command has the flag {@code READS_STRINGS}.
 */
public final class BitCommands {
  private static final String BAD_OFFSET = "ERR bit offset is not an integer or out of range";

  /** The offset of the last bit in the largest string that Redis allows. */
  private static final long MAX_OFFSET = (1L << 32) - 1;

  private BitCommands() {}

  public static void register(CommandTable.Builder table) {
    KeyPositions key = KeyPositions.FIRST;
    table
        .group(CommandGroup.BITMAP)
        .add(
            "GETBIT key offset",
            3,
            key,
            "Returns one bit of a string.",
            BitCommands::getbit,
            READONLY,
            FAST,
            READS_STRINGS)
        .add(
            "SETBIT key offset value",
            4,
            key,
            "Sets or clears one bit, and returns the old one.",
            BitCommands::setbit,
            WRITE,
            notifies(KeyEvent.SETBIT),
            DENYOOM,
            READS_STRINGS)
        .add(
            "BITCOUNT key [start end [BYTE | BIT]]",
            -2,
            key,
            "Counts the bits that are set.",
            BitCommands::bitcount,
            READONLY,
            READS_STRINGS)
        .add(
            "BITPOS key bit [start [end [BYTE | BIT]]]",
            -3,
            key,
            "Finds the first bit that is set, or the first that is clear.",
            BitCommands::bitpos,
            READONLY,
            READS_STRINGS)
        .add(
            "BITFIELD key [(GET encoding offset | SET encoding offset value | INCRBY encoding offset increment | OVERFLOW (WRAP | SAT | FAIL)) ...]",
            -2,
            key,
            "Reads, writes and adds to integers of any width in a string.",
            (context, arguments) -> BitFields.run(context, arguments, /* readOnly= */ false),
            WRITE,
            notifies(KeyEvent.SETBIT),
            DENYOOM,
            READS_STRINGS)
        .add(
            "BITFIELD_RO key [GET encoding offset ...]",
            -2,
            key,
            "Reads integers of any width in a string.",
            (context, arguments) -> BitFields.run(context, arguments, /* readOnly= */ true),
            READONLY,
            FAST,
            READS_STRINGS);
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
   * Returns the string with the {@code width} bits at {@code offset} replaced by the low bits of
   * {@code number}. The bits must be within the string.
   */
  static ByteString withBits(ByteString value, long offset, int width, long number) {
    int first = (int) (offset >> 3);
    byte[] bytes = value.substring(first, (int) ((offset + width - 1) >> 3) + 1).toByteArray();
    for (int i = 0; i < width; i++) {
      int index = (int) ((offset + i) >> 3) - first;
      boolean set = ((number >> (width - 1 - i)) & 1) != 0;
      bytes[index] =
          (byte) (set ? bytes[index] | mask(offset + i) : bytes[index] & ~mask(offset + i));
    }
    return Strings.overwrite(value, first, UnsafeByteOperations.unsafeWrap(bytes));
  }

  private static int mask(long offset) {
    return 0x80 >> (int) (offset & 7);
  }

  private static Reply getbit(CommandContext context, List<ByteString> arguments) {
    long offset = offset(arguments.get(2), 1);
    return Reply.flag(bit(Strings.getOrEmpty(context, arguments.get(1)), offset));
  }

  private static Reply setbit(CommandContext context, List<ByteString> arguments) {
    long offset = offset(arguments.get(2), 1);
    boolean set =
        Arguments.integer(arguments.get(3), 0, 1, "ERR bit is not an integer or out of range") == 1;
    ByteString old = Strings.getOrEmpty(context, arguments.get(1));
    boolean wasSet = bit(old, offset);
    if (set != wasSet || offset >= old.size() * 8L) {
      ByteString value = Strings.padWithZeros(context, old, offset >> 3, 1);
      context.update(arguments.get(1), KeyType.STRING, withBits(value, offset, 1, set ? 1 : 0));
    }
    return Reply.flag(wasSet);
  }

  private static Reply bitcount(CommandContext context, List<ByteString> arguments) {
    ByteString value = Strings.get(context, arguments.get(1));
    if (value == null) {
      return Reply.ZERO;
    }
    Options range = new Options(arguments, 2);
    if (range.remaining() == 1 || range.remaining() > 3) {
      throw Errors.syntax();
    }
    long start = range.hasNext() ? range.integer() : 0;
    long end = range.hasNext() ? range.integer() : -1;
    if (start < 0 && start > end) {
      return Reply.ZERO;
    }
    Span span = Span.of(value, start, end, unit(range));
    long count = 0;
    for (long at = span.from; at < span.to; ) {
      if (span.hasWholeByteAt(at) && at + Long.SIZE <= span.to) {
        count += Long.bitCount(span.bytes.getLong(span.indexOf(at)));
        at += Long.SIZE;
      } else if (span.hasWholeByteAt(at)) {
        count += Integer.bitCount(span.byteAt(at) & 0xff);
        at += 8;
      } else {
        count += span.bit(at++) ? 1 : 0;
      }
    }
    return Reply.integer(count);
  }

  private static Reply bitpos(CommandContext context, List<ByteString> arguments) {
    long wanted = Arguments.integer(arguments.get(2));
    if (wanted != 0 && wanted != 1) {
      throw new CommandError("ERR The bit argument must be 1 or 0.");
    }
    boolean set = wanted == 1;
    ByteString value = Strings.get(context, arguments.get(1));
    if (value == null) {
      return Reply.integer(set ? -1 : 0);
    }
    Options range = new Options(arguments, 3);
    if (range.remaining() > 3) {
      throw Errors.syntax();
    }
    long start = range.hasNext() ? range.integer() : 0;
    // Redis validates the unit before it parses the end index.
    ByteString end = range.hasNext() ? range.next() : null;
    int unit = unit(range);
    Span span = Span.of(value, start, end == null ? -1 : Arguments.integer(end), unit);
    for (long at = span.from; at < span.to; ) {
      if (span.hasWholeByteAt(at) && span.byteAt(at) == (set ? 0 : -1)) {
        at += 8;
      } else if (span.bit(at) == set) {
        return Reply.integer(at);
      } else {
        at++;
      }
    }
    // Without an end index, the string is treated as padded with zeros.
    return Reply.integer(set || end != null || span.from >= span.to ? -1 : span.to);
  }

  private static int unit(Options range) {
    return switch (range.hasNext() ? range.keyword() : "BYTE") {
      case "BYTE" -> 8;
      case "BIT" -> 1;
      default -> throw Errors.syntax();
    };
  }

  /**
   * The bits from {@code from} (inclusive) to {@code to} (exclusive), and the bytes that contain
   * them.
   */
  private record Span(long from, long to, ByteBuffer bytes) {
    static Span of(ByteString value, long start, long end, int unit) {
      long length = value.size() * 8L / unit;
      long first = Math.min(Strings.resolveIndex(start, length), length);
      long last = Math.min(Strings.resolveIndex(end, length), length - 1);
      long from = first * unit;
      long to = (last + 1) * unit;
      ByteString bytes =
          from < to ? value.substring((int) (from >> 3), (int) ((to + 7) >> 3)) : ByteString.EMPTY;
      return new Span(from, to, bytes.asReadOnlyByteBuffer().slice());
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
