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
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Parses the arguments of the hash commands that take a FIELDS block, such as HEXPIRE, HGETEX and
 * HSETEX. As in Redis, the error messages differ between these commands.
 */
final class FieldArguments {
  /** The field names. In HSETEX, each name is followed by its value. */
  List<ByteString> fields = List.of();

  /** The new expiry time on the clock of the key's group, which may be in the past. */
  OptionalLong deadline = OptionalLong.empty();

  /** Whether the PERSIST option of HGETEX or the KEEPTTL option of HSETEX was given. */
  boolean hasPersistOrKeepTtl;

  /** The conditions on each field's expiry time or, for HSETEX, on the existence of the key. */
  final Set<ExpiryCondition> conditions = EnumSet.noneOf(ExpiryCondition.class);

  /** True if FXX was given, false if FNX was given, and null if neither was. */
  @Nullable Boolean fieldsMustExist;

  private final String command;
  private final Options options;

  /** Gives the time on the clock of the key's group that a value of 0 stands for. */
  private final ToLongFunction<TimeScale> origins;

  FieldArguments(List<ByteString> arguments, ToLongFunction<TimeScale> origins) {
    this.command = arguments.getFirst().toStringUtf8().toLowerCase(Locale.ROOT);
    this.options = new Options(arguments, 2);
    this.origins = origins;
  }

  /** Parses and returns the fields of a command that takes no options. */
  static List<ByteString> parseFieldsOnly(List<ByteString> arguments) {
    Options options = new Options(arguments, 2);
    require(
        options.take("FIELDS"),
        "ERR Mandatory argument FIELDS is missing or not at the right position");
    long count =
        options.integer(1, Long.MAX_VALUE, "ERR Number of fields must be a positive integer");
    require(
        count == options.remaining(),
        "ERR The `numfields` parameter must match the number of arguments");
    return options.rest();
  }

  FieldArguments parseHexpire(TimeScale scale) {
    readDeadline(scale);
    while (options.hasNext()) {
      if (takeFieldsKeyword()) {
        require(
            options.remaining() >= 2,
            "ERR FIELDS requires at least numfields and one field argument");
        readFields(1, "ERR Parameter `numFields` should be greater than 0");
      } else if (options.takeOneOf(ExpiryCondition.ALL) instanceof ExpiryCondition condition) {
        conditions.add(condition);
      } else {
        throw unknownArgument(options.next());
      }
    }
    requireFields();
    require(conditions.size() <= 1, "ERR Multiple condition flags specified");
    return this;
  }

  FieldArguments parseHgetex() {
    while (options.hasNext()) {
      readFieldsOrTtl(1, "PERSIST");
    }
    return requireFields();
  }

  FieldArguments parseHsetex() {
    while (options.hasNext()) {
      boolean mustExist = options.take("FXX");
      if (mustExist || options.take("FNX")) {
        require(fieldsMustExist == null, "ERR Only one of FXX or FNX arguments can be specified");
        fieldsMustExist = mustExist;
      } else if (options.takeOneOf(List.of(ExpiryCondition.NX, ExpiryCondition.XX))
          instanceof ExpiryCondition keyCondition) {
        conditions.add(keyCondition);
      } else {
        readFieldsOrTtl(2, "KEEPTTL");
      }
    }
    if (conditions.size() > 1) {
      throw Errors.syntax();
    }
    return requireFields();
  }

  private void readFieldsOrTtl(int argumentsPerField, String ttlKeyword) {
    if (takeFieldsKeyword()) {
      if (!options.hasNext()) {
        throw Errors.arity(command);
      }
      readFields(argumentsPerField, "ERR invalid number of fields");
      return;
    }
    ByteString argument = options.next();
    TimeScale scale =
        switch (Arguments.keyword(argument)) {
          case "EX" -> TimeScale.SECONDS;
          case "PX" -> TimeScale.MILLIS;
          case "EXAT" -> TimeScale.UNIX_SECONDS;
          case "PXAT" -> TimeScale.UNIX_MILLIS;
          default -> null;
        };
    if (scale == null && !Arguments.is(argument, ttlKeyword)) {
      throw unknownArgument(argument);
    }
    if (hasPersistOrKeepTtl || deadline.isPresent()) {
      throw new CommandError(
          "ERR Only one of EX, PX, EXAT, PXAT or " + ttlKeyword + " arguments can be specified");
    }
    if (scale == null) {
      hasPersistOrKeepTtl = true;
    } else {
      readDeadline(scale);
    }
  }

  private boolean takeFieldsKeyword() {
    boolean found = options.take("FIELDS");
    require(!found || fields.isEmpty(), "ERR FIELDS keyword specified multiple times");
    return found;
  }

  private void readFields(int argumentsPerField, String invalidCountError) {
    long count = argumentsPerField * options.integer(1, Integer.MAX_VALUE, invalidCountError);
    require(count <= options.remaining(), "ERR wrong number of arguments");
    fields = options.next(count);
  }

  private void readDeadline(TimeScale scale) {
    require(options.hasNext(), "ERR missing expire time");
    long amount = options.integer();
    require(amount >= 0, "ERR invalid expire time, must be >= 0");
    long origin = origins.applyAsLong(scale);
    if (amount > (HashField.MAX_EXPIRES_AT_MILLIS - origin) / scale.unitMillis) {
      throw Errors.invalidExpireTime(command);
    }
    deadline = OptionalLong.of(origin + amount * scale.unitMillis);
  }

  private FieldArguments requireFields() {
    require(!fields.isEmpty(), "ERR missing FIELDS argument");
    return this;
  }

  private static CommandError unknownArgument(ByteString argument) {
    return Errors.quoting("ERR unknown argument: ", argument, "");
  }

  private static void require(boolean condition, String error) {
    if (!condition) {
      throw new CommandError(error);
    }
  }
}
