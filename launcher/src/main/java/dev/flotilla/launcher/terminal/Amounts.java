package dev.flotilla.launcher.terminal;

import java.util.List;
import java.util.Locale;

/** Formats sizes and durations in rounded, human-readable units. */
public final class Amounts {
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

  private Amounts() {}

  public static String bytes(long bytes) {
    int unit = bytes < 1024 ? 0 : (63 - Long.numberOfLeadingZeros(bytes)) / 10;
    double amount = bytes / (double) (1L << (10 * unit));
    return String.format(
        Locale.ROOT, unit > 0 && amount < 10 ? "%.1f %s" : "%.0f %s", amount, UNITS.get(unit));
  }

  public static String seconds(long seconds) {
    if (seconds < 120) {
      return seconds + " s";
    }
    long minutes = Math.ceilDiv(seconds, 60);
    return minutes < 120 ? minutes + " min" : minutes / 60 + " h " + minutes % 60 + " min";
  }
}
