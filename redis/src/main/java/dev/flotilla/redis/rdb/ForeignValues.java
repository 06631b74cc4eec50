package dev.flotilla.redis.rdb;

/** Passes over what no type here can hold. */
final class ForeignValues {
  private static final String LETTERS =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

  private ForeignValues() {}

  /** Returns the name of the module's type, such as {@code ReJSON-RL}. */
  static String skipOfModule(RdbInput in) {
    long id = in.number();
    StringBuilder name = new StringBuilder();
    // Nine letters of six bits precede ten bits of a version.
    for (int shift = Long.SIZE - 6; shift >= 10; shift -= 6) {
      name.append(LETTERS.charAt((int) (id >>> shift) & 0x3F));
    }
    skipMarkedValues(in);
    return name.toString();
  }

  /** What modules have attached to the next key. */
  static void skipMetadata(RdbInput in) {
    for (long left = in.length(); left > 0; left--) {
      in.skip(Integer.BYTES);
      skipMarkedValues(in);
    }
  }

  private static void skipMarkedValues(RdbInput in) {
    for (int mark = in.u8(); mark != 0; mark = in.u8()) {
      switch (mark) {
        case 1, 2 -> in.number();
        case 3 -> in.skip(Float.BYTES);
        case 4 -> in.skip(Double.BYTES);
        case 5 -> in.string(0);
        default -> throw in.damaged("a module's value has an unknown form");
      }
    }
  }

  /** Redis 8.8's sparse array. */
  static void skipArray(RdbInput in) {
    long count = in.length();
    boolean hasCursor = in.number() != 0;
    if (hasCursor) {
      in.number();
    }
    for (long i = 0; i < count; i++) {
      in.number();
      switch (in.u8()) {
        case 0, 3 -> in.string(0);
        case 1, 2 -> in.skip(Long.BYTES);
        default -> throw in.damaged("an element of an array has an unknown form");
      }
    }
  }
}
