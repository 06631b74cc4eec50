package dev.flotilla.redis.rdb;

/**
 * Skips the RDB content that Flotilla cannot store: module values, key metadata and arrays. A
 * string is skipped by reading it with a size limit of 0.
 */
final class UnsupportedValues {
  private static final String MODULE_NAME_CHARSET =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

  private UnsupportedValues() {}

  /** Skips a module's value, and returns the name of its type, such as {@code ReJSON-RL}. */
  static String skipModuleValue(RdbInput in) {
    long id = in.number();
    StringBuilder name = new StringBuilder();
    // The ID consists of nine 6-bit characters followed by a 10-bit version.
    for (int shift = Long.SIZE - 6; shift >= 10; shift -= 6) {
      name.append(MODULE_NAME_CHARSET.charAt((int) (id >>> shift) & 0x3F));
    }
    skipModuleFields(in);
    return name.toString();
  }

  /** Skips the metadata that modules have attached to the next key. */
  static void skipMetadata(RdbInput in) {
    for (long left = in.length(); left > 0; left--) {
      in.skip(Integer.BYTES);
      skipModuleFields(in);
    }
  }

  /**
   * Skips tagged fields up to the end opcode 0. Opcodes 1 and 2 are integers, 3 is a float, 4 a
   * double and 5 a string.
   */
  private static void skipModuleFields(RdbInput in) {
    for (int opcode = in.u8(); opcode != 0; opcode = in.u8()) {
      switch (opcode) {
        case 1, 2 -> in.number();
        case 3 -> in.skip(Float.BYTES);
        case 4 -> in.skip(Double.BYTES);
        case 5 -> in.string(0);
        default -> throw in.formatError("a module's value has an unknown form");
      }
    }
  }

  /** Skips a sparse array, a type added in Redis 8.8. */
  static void skipArray(RdbInput in) {
    long count = in.length();
    boolean hasCursor = in.number() != 0;
    if (hasCursor) {
      in.number();
    }
    for (long i = 0; i < count; i++) {
      in.number();
      // The element's tag says whether a string or eight bytes follow.
      switch (in.u8()) {
        case 0, 3 -> in.string(0);
        case 1, 2 -> in.skip(Long.BYTES);
        default -> throw in.formatError("an element of an array has an unknown form");
      }
    }
  }
}
