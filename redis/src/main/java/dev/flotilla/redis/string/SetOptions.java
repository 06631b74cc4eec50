package dev.flotilla.redis.string;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.ItemSummary;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parsed options of SET, MSETEX and GETEX. An option may be repeated, but not combined with a
 * conflicting one.
 */
final class SetOptions {
  enum Condition {
    ALWAYS,
    IF_ABSENT,
    IF_PRESENT,
    IF_VALUE
  }

  enum Expiry {
    /** No expiry option was given. */
    UNSPECIFIED,
    KEEPTTL,
    PERSIST,
    EX,
    PX,
    EXAT,
    PXAT;

    /**
     * Returns the expiration time in epoch milliseconds for this option's argument. Valid only for
     * EX, PX, EXAT and PXAT.
     */
    long expiresAtMillis(CommandContext context, ByteString expiryArgument, String command) {
      long value = Arguments.integer(expiryArgument);
      long unit = this == EX || this == EXAT ? 1000 : 1;
      long base = this == EX || this == PX ? context.now() : 0;
      if (value <= 0 || value > (Long.MAX_VALUE - base) / unit) {
        throw Errors.invalidExpireTime(command);
      }
      return base + value * unit;
    }
  }

  Condition condition = Condition.ALWAYS;
  Expiry expiry = Expiry.UNSPECIFIED;
  boolean returnsOld;

  /** The argument of EX, PX, EXAT or PXAT, or null if none of them was given. */
  @Nullable ByteString expiryArgument;

  @Nullable ValueComparison comparison;
  ByteString operand = ByteString.EMPTY;

  private SetOptions() {}

  static SetOptions ofSet(List<ByteString> arguments) {
    SetOptions options = new SetOptions();
    Options parser = new Options(arguments, 3);
    while (parser.hasNext()) {
      String keyword = parser.keyword();
      switch (keyword) {
        case "GET" -> options.returnsOld = true;
        case "IFEQ", "IFNE", "IFDEQ", "IFDNE" ->
            options.choose(ValueComparison.valueOf(keyword), parser.next());
        default -> options.parseCommonOption(keyword, parser);
      }
    }
    return options;
  }

  static SetOptions ofMsetex(Options parser) {
    SetOptions options = new SetOptions();
    while (parser.hasNext()) {
      options.parseCommonOption(parser.keyword(), parser);
    }
    return options;
  }

  static SetOptions ofGetex(List<ByteString> arguments) {
    SetOptions options = new SetOptions();
    Options parser = new Options(arguments, 2);
    while (parser.hasNext()) {
      String keyword = parser.keyword();
      if (keyword.equals("PERSIST")) {
        options.choose(Expiry.PERSIST);
      } else {
        options.parseExpiry(keyword, parser.next());
      }
    }
    return options;
  }

  /** Returns whether NX or XX forbids the write, given the key's current state. */
  boolean forbidsWrite(@Nullable ItemSummary current) {
    return condition == (current == null ? Condition.IF_PRESENT : Condition.IF_ABSENT);
  }

  private void parseCommonOption(String keyword, Options parser) {
    switch (keyword) {
      case "NX" -> choose(Condition.IF_ABSENT);
      case "XX" -> choose(Condition.IF_PRESENT);
      case "KEEPTTL" -> choose(Expiry.KEEPTTL);
      default -> parseExpiry(keyword, parser.next());
    }
  }

  private void parseExpiry(String keyword, ByteString time) {
    switch (keyword) {
      case "EX", "PX", "EXAT", "PXAT" -> choose(Expiry.valueOf(keyword));
      default -> throw Errors.syntax();
    }
    expiryArgument = time;
  }

  private void choose(ValueComparison chosen, ByteString value) {
    if (comparison != null && comparison != chosen) {
      throw Errors.syntax();
    }
    choose(Condition.IF_VALUE);
    comparison = chosen;
    operand = value;
  }

  private void choose(Condition chosen) {
    if (condition != Condition.ALWAYS && condition != chosen) {
      throw Errors.syntax();
    }
    condition = chosen;
  }

  private void choose(Expiry chosen) {
    if (expiry != Expiry.UNSPECIFIED && expiry != chosen) {
      throw Errors.syntax();
    }
    expiry = chosen;
  }
}
