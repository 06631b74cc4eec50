package dev.flotilla.redis.command;

import java.util.List;

/** The conditions of EXPIRE, HEXPIRE and their relatives. */
public enum ExpiryCondition {
  NX,
  XX,
  GT,
  LT;

  public static final List<ExpiryCondition> ALL = List.of(values());

  /** Without an expiry, {@code current} is 0, which counts as later than any time. */
  public boolean holds(long current, long wanted) {
    return switch (this) {
      case NX -> current == 0;
      case XX -> current != 0;
      case GT -> current != 0 && wanted > current;
      case LT -> current == 0 || wanted < current;
    };
  }
}
