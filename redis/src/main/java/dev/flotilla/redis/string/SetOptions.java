package dev.flotilla.redis.string;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.view.CommandContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The options of SET and GETEX. One may be repeated, but not joined with its opposite. */
final class SetOptions {
  enum Condition {
    ALWAYS,
    IF_ABSENT,
    IF_PRESENT
  }

  enum Expiry {
    UNNAMED,
    KEEPTTL,
    PERSIST,
    EX,
    PX,
    EXAT,
    PXAT;

    /** The time that this option means with this amount. It must be one of the last four. */
    long at(CommandContext context, ByteString amount, String command) {
      long value = Arguments.integer(amount);
      long unit = this == EX || this == EXAT ? 1000 : 1;
      long base = this == EX || this == PX ? context.now() : 0;
      if (value <= 0 || value > (Long.MAX_VALUE - base) / unit) {
        throw Errors.invalidExpireTime(command);
      }
      return base + value * unit;
    }
  }

  Condition condition = Condition.ALWAYS;
  Expiry expiry = Expiry.UNNAMED;
  boolean returnsOld;

  /** The argument of an expiry that has one. */
  @Nullable ByteString amount;

  private SetOptions() {}

  static SetOptions ofSet(List<ByteString> arguments) {
    SetOptions options = new SetOptions();
    Options words = new Options(arguments, 3);
    while (words.hasNext()) {
      String word = words.keyword();
      switch (word) {
        case "NX" -> options.choose(Condition.IF_ABSENT);
        case "XX" -> options.choose(Condition.IF_PRESENT);
        case "GET" -> options.returnsOld = true;
        case "KEEPTTL" -> options.choose(Expiry.KEEPTTL);
        default -> options.chooseTime(word, words.next());
      }
    }
    return options;
  }

  static SetOptions ofGetex(List<ByteString> arguments) {
    SetOptions options = new SetOptions();
    Options words = new Options(arguments, 2);
    while (words.hasNext()) {
      String word = words.keyword();
      if (word.equals("PERSIST")) {
        options.choose(Expiry.PERSIST);
      } else {
        options.chooseTime(word, words.next());
      }
    }
    return options;
  }

  private void chooseTime(String word, ByteString time) {
    switch (word) {
      case "EX", "PX", "EXAT", "PXAT" -> choose(Expiry.valueOf(word));
      default -> throw Errors.syntax();
    }
    amount = time;
  }

  private void choose(Condition chosen) {
    if (condition != Condition.ALWAYS && condition != chosen) {
      throw Errors.syntax();
    }
    condition = chosen;
  }

  private void choose(Expiry chosen) {
    if (expiry != Expiry.UNNAMED && expiry != chosen) {
      throw Errors.syntax();
    }
    expiry = chosen;
  }
}
