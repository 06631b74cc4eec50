package dev.flotilla.kv;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.kv.state.SessionLimits;
import dev.flotilla.proto.kv.v1.Settings;

/**
 * The settings that affect a command's result. The settings are replicated with the slot
 * assignment, because replicas with different limits would diverge.
 *
 * @param sessionWindow the number of responses that a retry session keeps per slot and client
 * @param sessionTtlMillis how long responses are kept after a client's last command in a slot
 * @param sessionRetiredMillis how long after that a late retry is still recognized and rejected
 */
public record KvSettings(
    int maxKeyBytes,
    int maxValueBytes,
    int sessionWindow,
    long sessionTtlMillis,
    long sessionRetiredMillis)
    implements SessionLimits {

  private static final int MAX_KEY_BYTES = 64 << 10;

  private static final int MAX_VALUE_BYTES = 64 << 20;
  private static final int MAX_WINDOW = 64 << 10;
  private static final long MAX_MILLIS = 3_660L * 24 * 3_600 * 1_000;

  /** The defaults. The legacy value limit, 1 MiB, is that of clusters from before release 0.5. */
  public static final KvSettings DEFAULT =
      new KvSettings(
          /* maxKeyBytes= */ 4 << 10,
          ValueLimits.LEGACY_MAX_BYTES,
          /* sessionWindow= */ 1_024,
          /* sessionTtlMillis= */ 3_600_000L,
          7L * 24 * 3_600_000L);

  public KvSettings {
    requireBetween("maxKeyBytes", maxKeyBytes, 1, MAX_KEY_BYTES);
    requireBetween("maxValueBytes", maxValueBytes, 1, MAX_VALUE_BYTES);
    requireBetween("sessionWindow", sessionWindow, 1, MAX_WINDOW);
    requireBetween("sessionTtlMillis", sessionTtlMillis, 1, MAX_MILLIS);
    requireBetween("sessionRetiredMillis", sessionRetiredMillis, 1, MAX_MILLIS);
  }

  /**
   * Converts the message, using the default for each field that is 0. Throws {@code
   * IllegalArgumentException} if a value is out of range.
   */
  public static KvSettings of(Settings settings) {
    return new KvSettings(
        settings.getMaxKeyBytes() == 0 ? DEFAULT.maxKeyBytes : settings.getMaxKeyBytes(),
        settings.getMaxValueBytes() == 0 ? DEFAULT.maxValueBytes : settings.getMaxValueBytes(),
        settings.getSessionWindow() == 0 ? DEFAULT.sessionWindow : settings.getSessionWindow(),
        settings.getSessionTtlMillis() == 0
            ? DEFAULT.sessionTtlMillis
            : settings.getSessionTtlMillis(),
        settings.getSessionRetiredMillis() == 0
            ? DEFAULT.sessionRetiredMillis
            : settings.getSessionRetiredMillis());
  }

  /** Returns these settings with the maximum value size raised to at least {@code bytes}. */
  public KvSettings withValueLimitAtLeast(int bytes) {
    return new KvSettings(
        maxKeyBytes,
        Math.max(maxValueBytes, bytes),
        sessionWindow,
        sessionTtlMillis,
        sessionRetiredMillis);
  }

  public Settings toProto() {
    return Settings.newBuilder()
        .setMaxKeyBytes(maxKeyBytes)
        .setMaxValueBytes(maxValueBytes)
        .setSessionWindow(sessionWindow)
        .setSessionTtlMillis(sessionTtlMillis)
        .setSessionRetiredMillis(sessionRetiredMillis)
        .build();
  }

  private static void requireBetween(String name, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(name + " is " + value + ", must be " + min + " to " + max);
    }
  }
}
