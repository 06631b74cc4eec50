package dev.flotilla.launcher.options;

import dev.flotilla.redis.rdb.RdbDialect;

/** The values of {@code --format} for a file of keys. */
public enum ExportFormat {
  JSONL,
  RDB,
  RDB7,
  VALKEY;

  /** Returns the dialect of a format other than {@link #JSONL}. */
  public RdbDialect dialect() {
    return switch (this) {
      case JSONL, RDB -> RdbDialect.REDIS;
      case RDB7 -> RdbDialect.REDIS_7;
      case VALKEY -> RdbDialect.VALKEY;
    };
  }
}
