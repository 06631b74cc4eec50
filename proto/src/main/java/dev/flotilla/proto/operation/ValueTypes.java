package dev.flotilla.proto.operation;

import dev.flotilla.proto.kv.v1.ValueType;
import java.util.Locale;

/** The names of the types of keys. */
public final class ValueTypes {
  private static final String PREFIX = "VALUE_TYPE_";

  private ValueTypes() {}

  /** The name that Redis's TYPE command gives it. */
  public static String name(ValueType type) {
    return type == ValueType.UNRECOGNIZED
        ? "unknown"
        : type.name().substring(PREFIX.length()).toLowerCase(Locale.ROOT);
  }

  /** The type with this number, or {@link ValueType#UNRECOGNIZED}. */
  public static ValueType of(int number) {
    ValueType type = ValueType.forNumber(number);
    return type == null ? ValueType.UNRECOGNIZED : type;
  }

  /** The number for a message. That of an unknown type is lost, and becomes one that none has. */
  public static int number(ValueType type) {
    return type == ValueType.UNRECOGNIZED ? Integer.MAX_VALUE : type.getNumber();
  }

  /**
   * Why an operation that needs a string refuses a key of this type. Sessions store this text, so a
   * change needs a new level.
   */
  public static String wrongType(ValueType type) {
    return "the key holds a Redis " + name(type) + ", which only the Redis port can read";
  }
}
