package dev.flotilla.redis.hash;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.ExpiryCondition;
import dev.flotilla.redis.command.Options;
import dev.flotilla.redis.command.TimeScale;
import dev.flotilla.redis.tree.HashField;
import dev.flotilla.redis.view.CommandError;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Parses the arguments of the hash commands that take a FIELDS block, such as HEXPIRE, HGETEX and
 * HSETEX. As in Redis, the error messages differ between these commands.
 */
final class FieldArguments {
  /** The field names. In HSETEX, each name is followed by its value. */
  List<ByteString> fields = List.of();

  /** The new expiry time in Unix milliseconds, which may be in the past. */
  OptionalLong deadline = OptionalLong.empty();

  /** Whether the PERSIST option of HGETEX or the KEEPTTL option of HSETEX was given. */
  boolean hasTtlKeyword;

  /** The conditions on each field's expiry time or, for HSETEX, on the existence of the key. */
  final Set<ExpiryCondition> conditions = EnumSet.noneOf(ExpiryCondition.class);

  /** True if FXX was given, false if FNX was given, and null if neither was. */
  @Nullable Boolean fieldsMustExist;

  private final String command;
  private final Options words;
  private final LongSupplier nowMillis;

  FieldArguments(List<ByteString> arguments, LongSupplier nowMillis) {
    this.command = arguments.getFirst().toStringUtf8().toLowerCase(Locale.ROOT);
    this.words = new Options(arguments, 2);
    this.nowMillis = nowMillis;
  }

  /** Parses and returns the fields of a command that takes no options. */
  static List<ByteString> onlyFields(List<ByteString> arguments) {
    Options words = new Options(arguments, 2);
    require(
        words.take("FIELDS"),
        "ERR Mandatory argument FIELDS is missing or not at the right position");
    long count =
        words.integer(1, Long.MAX_VALUE, "ERR Number of fields must be a positive integer");
    require(
        count == words.remaining(),
        "ERR The `numfields` parameter must match the number of arguments");
    return words.rest();
  }

  FieldArguments parseHexpire(TimeScale scale) {
    readDeadline(scale);
    while (words.hasNext()) {
      if (takeFieldsKeyword()) {
        require(
            words.remaining() >= 2,
            "ERR FIELDS requires at least numfields and one field argument");
        readFields(1, "ERR Parameter `numFields` should be greater than 0");
      } else if (words.takeOneOf(ExpiryCondition.ALL) instanceof ExpiryCondition condition) {
        conditions.add(condition);
      } else {
        throw unknown(words.next());
      }
    }
    requireFields();
    require(conditions.size() <= 1, "ERR Multiple condition flags specified");
    return this;
  }

  FieldArguments parseHgetex() {
    while (words.hasNext()) {
      readFieldsOrTtl(1, "PERSIST");
    }
    return requireFields();
  }

  FieldArguments parseHsetex() {
    while (words.hasNext()) {
      boolean mustExist = words.take("FXX");
      if (mustExist || words.take("FNX")) {
        require(fieldsMustExist == null, "ERR Only one of FXX or FNX arguments can be specified");
        fieldsMustExist = mustExist;
      } else if (words.takeOneOf(List.of(ExpiryCondition.NX, ExpiryCondition.XX))
          instanceof ExpiryCondition onKey) {
        conditions.add(onKey);
      } else {
        readFieldsOrTtl(2, "KEEPTTL");
      }
    }
    if (conditions.size() > 1) {
      throw Errors.syntax();
    }
    return requireFields();
  }

  private void readFieldsOrTtl(int wordsPerField, String ttlKeyword) {
    if (takeFieldsKeyword()) {
      if (!words.hasNext()) {
        throw Errors.arity(command);
      }
      readFields(wordsPerField, "ERR invalid number of fields");
      return;
    }
    ByteString word = words.next();
    TimeScale scale =
        switch (Arguments.keyword(word)) {
          case "EX" -> TimeScale.SECONDS;
          case "PX" -> TimeScale.MILLIS;
          case "EXAT" -> TimeScale.UNIX_SECONDS;
          case "PXAT" -> TimeScale.UNIX_MILLIS;
          default -> null;
        };
    if (scale == null && !Arguments.is(word, ttlKeyword)) {
      throw unknown(word);
    }
    if (hasTtlKeyword || deadline.isPresent()) {
      throw new CommandError(
          "ERR Only one of EX, PX, EXAT, PXAT or " + ttlKeyword + " arguments can be specified");
    }
    if (scale == null) {
      hasTtlKeyword = true;
    } else {
      readDeadline(scale);
    }
  }

  private boolean takeFieldsKeyword() {
    boolean found = words.take("FIELDS");
    require(!found || fields.isEmpty(), "ERR FIELDS keyword specified multiple times");
    return found;
  }

  private void readFields(int wordsPerField, String badCount) {
    long count = wordsPerField * words.integer(1, Integer.MAX_VALUE, badCount);
    require(count <= words.remaining(), "ERR wrong number of arguments");
    fields = words.next(count);
  }

  private void readDeadline(TimeScale scale) {
    require(words.hasNext(), "ERR missing expire time");
    long amount = words.integer();
    require(amount >= 0, "ERR invalid expire time, must be >= 0");
    long origin = scale.origin(nowMillis);
    if (amount > (HashField.MAX_EXPIRES_AT_MILLIS - origin) / scale.unit) {
      throw Errors.invalidExpireTime(command);
    }
    deadline = OptionalLong.of(origin + amount * scale.unit);
  }

  private FieldArguments requireFields() {
    require(!fields.isEmpty(), "ERR missing FIELDS argument");
    return this;
  }

  private static CommandError unknown(ByteString word) {
    return Errors.quoting("ERR unknown argument: ", word, "");
  }

  private static void require(boolean holds, String error) {
    if (!holds) {
      throw new CommandError(error);
    }
  }
}
