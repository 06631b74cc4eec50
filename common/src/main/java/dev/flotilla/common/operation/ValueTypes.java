package dev.flotilla.common.operation;

import dev.flotilla.proto.kv.v1.ValueType;
import java.util.Locale;

/** Converts the Redis data types of keys to and from names and wire numbers. */
public final class ValueTypes {
  private static final String PREFIX = "VALUE_TYPE_";

  private ValueTypes() {}

  /** Returns the type's name as Redis's TYPE command reports it. */
  public static String name(ValueType type) {
    return type == ValueType.UNRECOGNIZED
        ? "unknown"
        : type.name().substring(PREFIX.length()).toLowerCase(Locale.ROOT);
  }

  /** Returns the type with this number, or {@link ValueType#UNRECOGNIZED}. */
  public static ValueType of(int number) {
    ValueType type = ValueType.forNumber(number);
    return type == null ? ValueType.UNRECOGNIZED : type;
  }

  /**
   * Returns the type's wire number. An unrecognized type has lost its original number, and maps to
   * a number that no type uses.
   */
  public static int number(ValueType type) {
    return type == ValueType.UNRECOGNIZED ? Integer.MAX_VALUE : type.getNumber();
  }

  /**
   * Returns the error message for a string operation on a key of this type. The text is stored in
   * the replicated state to answer retries, so changing it needs a new feature level.
   */
  public static String wrongTypeMessage(ValueType type) {
    return "the key holds a Redis "
        + name(type).replace('_', ' ')
        + ", which only the Redis port can read";
  }
}
