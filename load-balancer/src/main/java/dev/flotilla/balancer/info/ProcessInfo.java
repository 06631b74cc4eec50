package dev.flotilla.balancer.info;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads this process's CPU times and resident memory from Linux's {@code /proc}, for INFO. */
public final class ProcessInfo {
  private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s*(\\d+) kB");

  /**
   * Extracts the four CPU times from {@code /proc/self/stat}. The pattern skips the program's name,
   * which may contain any character, and the eleven fields after it.
   */
  private static final Pattern TIMES =
      Pattern.compile("(?s).*\\)(?: \\S+){11} (\\d+) (\\d+) (\\d+) (\\d+)");

  private static final List<String> TIME_FIELDS =
      List.of("used_cpu_user", "used_cpu_sys", "used_cpu_user_children", "used_cpu_sys_children");

  /** USER_HZ, which is independent of the kernel's tick rate. */
  private static final double TICKS_PER_SECOND = 100;

  private final Path directory;

  public ProcessInfo() {
    this(Path.of("/proc/self"));
  }

  ProcessInfo(Path directory) {
    this.directory = directory;
  }

  /** Adds the fields of INFO's CPU section. Nothing is added on systems other than Linux. */
  public void addCpuTimes(BiConsumer<String, Object> out) {
    Matcher times = TIMES.matcher(read("stat"));
    if (times.lookingAt()) {
      for (int i = 0; i < TIME_FIELDS.size(); i++) {
        double seconds = Long.parseLong(times.group(i + 1)) / TICKS_PER_SECOND;
        out.accept(TIME_FIELDS.get(i), String.format(Locale.ROOT, "%.6f", seconds));
      }
    }
  }

  /** Returns the resident set size, or empty on systems other than Linux. */
  public OptionalLong residentBytes() {
    Matcher resident = RESIDENT.matcher(read("status"));
    return resident.find()
        ? OptionalLong.of(Long.parseLong(resident.group(1)) << 10)
        : OptionalLong.empty();
  }

  private String read(String file) {
    try {
      return Files.readString(directory.resolve(file), StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      return ""; // the fields are then omitted
    }
  }
}
