package dev.flotilla.redis.command;

import java.util.List;

/** The NX, XX, GT and LT options of EXPIRE, HEXPIRE and related commands. */
public enum ExpiryCondition {
  NX,
  XX,
  GT,
  LT;

  public static final List<ExpiryCondition> ALL = List.of(values());

  /**
   * Returns whether this condition allows the expiry time to be changed. A {@code current} time of
   * 0 means no expiry, and compares as later than any other time.
   */
  public boolean isSatisfied(long current, long requested) {
    return switch (this) {
      case NX -> current == 0;
      case XX -> current != 0;
      case GT -> current != 0 && requested > current;
      case LT -> current == 0 || requested < current;
    };
  }
}
