package dev.flotilla.redis.string;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.StoredString;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** BITFIELD and BITFIELD_RO, which access integers of arbitrary width within a string. */
final class BitFields {
  private static final String BAD_ENCODING =
      "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";

  private static final List<Action> ACTIONS = List.of(Action.values());

  private enum Action {
    GET,
    SET,
    INCRBY
  }

  private enum Overflow {
    WRAP,
    SAT,
    FAIL
  }

  private record Field(boolean signed, int width, long offset) {
    long max() {
      return -1L >>> 1 >>> (signed ? 64 - width : 63 - width);
    }

    long min() {
      return signed ? ~max() : 0;
    }

    /** Truncates a number to the field's width, with sign extension if the field is signed. */
    long wrap(long number) {
      long top = number << (64 - width);
      return signed ? top >> (64 - width) : top >>> (64 - width);
    }

    long read(StoredString string) {
      ByteString value = string.read(offset >> 3, (offset + width + 7) >> 3);
      long bits = 0;
      for (int i = 0; i < width; i++) {
        bits = (bits << 1) | (BitCommands.bit(value, (offset & 7) + i) ? 1 : 0);
      }
      return wrap(bits);
    }
  }

  private record Step(Action action, Field field, long operand, Overflow overflow) {}

  private BitFields() {}

  static Reply run(CommandContext context, List<ByteString> arguments, boolean readOnly) {
    List<Step> steps = parseSteps(arguments);
    long lastWritten = -1;
    for (Step step : steps) {
      if (step.action != Action.GET) {
        lastWritten = Math.max(lastWritten, step.field.offset + step.field.width - 1);
      }
    }
    if (readOnly && lastWritten >= 0) {
      throw new CommandError("ERR BITFIELD_RO only supports the GET subcommand");
    }
    StoredString value = StoredString.openRanges(context, arguments.get(1));
    boolean changed = lastWritten >= value.size() * 8L;
    if (changed) {
      value.pad(lastWritten >> 3, 1);
    }
    List<Reply> replies = new ArrayList<>(steps.size());
    for (Step step : steps) {
      long before = step.field.read(value);
      OptionalLong result =
          step.action == Action.GET ? OptionalLong.of(before) : result(step, before);
      long after = result.orElse(before);
      if (after != before) {
        BitCommands.writeBits(value, step.field.offset, step.field.width, after);
        changed = true;
      }
      replies.add(
          result.isEmpty()
              ? Reply.NULL
              : Reply.integer(step.action == Action.SET ? before : after));
    }
    if (changed) {
      value.save();
    }
    return Reply.array(replies);
  }

  /** Returns the field's new value, or an empty result if it overflows under OVERFLOW FAIL. */
  private static OptionalLong result(Step step, long before) {
    Field field = step.field;
    long base = step.action == Action.SET ? 0 : before;
    long after = base + step.operand;
    boolean wrapped = (after < base) != (step.operand < 0);
    if (wrapped || after < field.min() || after > field.max()) {
      if (step.overflow == Overflow.FAIL) {
        return OptionalLong.empty();
      }
      // A SET of an unsigned field interprets a negative number as a very large one.
      boolean tooLarge = step.operand > 0 || (step.action == Action.SET && !field.signed);
      after =
          step.overflow == Overflow.WRAP ? field.wrap(after) : tooLarge ? field.max() : field.min();
    }
    return OptionalLong.of(after);
  }

  private static List<Step> parseSteps(List<ByteString> arguments) {
    List<Step> steps = new ArrayList<>();
    Overflow overflow = Overflow.WRAP;
    Options options = new Options(arguments, 2);
    while (options.hasNext()) {
      if (options.take("OVERFLOW")) {
        overflow = overflow(options.next());
        continue;
      }
      Action action = options.takeOneOf(ACTIONS);
      if (action == null) {
        throw Errors.syntax();
      }
      options.require(action == Action.GET ? 2 : 3);
      Field field = field(options.next(), options.next());
      steps.add(new Step(action, field, action == Action.GET ? 0 : options.integer(), overflow));
    }
    return steps;
  }

  private static Overflow overflow(ByteString argument) {
    for (Overflow overflow : Overflow.values()) {
      if (Arguments.is(argument, overflow.name())) {
        return overflow;
      }
    }
    throw new CommandError("ERR Invalid OVERFLOW type specified");
  }

  private static Field field(ByteString encoding, ByteString offset) {
    boolean signed = startsWith(encoding, 'i');
    if (!signed && !startsWith(encoding, 'u')) {
      throw new CommandError(BAD_ENCODING);
    }
    int width = (int) Arguments.integer(encoding.substring(1), 1, signed ? 64 : 63, BAD_ENCODING);
    long first =
        startsWith(offset, '#')
            ? BitCommands.offset(offset.substring(1), width)
            : BitCommands.offset(offset, 1);
    return new Field(signed, width, first);
  }

  private static boolean startsWith(ByteString text, char c) {
    return !text.isEmpty() && text.byteAt(0) == c;
  }
}
