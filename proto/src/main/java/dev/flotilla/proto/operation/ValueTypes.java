package dev.flotilla.proto.operation;

import dev.flotilla.proto.kv.v1.ValueType;

/** The names of the types of keys. */
public final class ValueTypes {
  private ValueTypes() {}

  /** The name that Redis's TYPE command gives it. */
  public static String name(ValueType type) {
    return switch (type) {
      case VALUE_TYPE_STRING -> "string";
      case VALUE_TYPE_HASH -> "hash";
      case VALUE_TYPE_LIST -> "list";
      case VALUE_TYPE_SET -> "set";
      case VALUE_TYPE_ZSET -> "zset";
      case VALUE_TYPE_STREAM -> "stream";
      case UNRECOGNIZED -> "unknown";
    };
  }

  /** The type with this number, or {@link ValueType#UNRECOGNIZED}. */
  public static ValueType of(int number) {
    ValueType type = ValueType.forNumber(number);
    return type == null ? ValueType.UNRECOGNIZED : type;
  }

  /**
   * Why an operation that needs a string refuses a key of this type. Sessions store this text, so a
   * change needs a new level.
   */
  public static String wrongType(ValueType type) {
    return "the key holds a Redis " + name(type) + ", which only the Redis port can read";
  }
}
