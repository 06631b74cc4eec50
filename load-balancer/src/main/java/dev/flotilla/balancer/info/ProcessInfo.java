package dev.flotilla.balancer.info;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.github.benmanes.caffeine.cache.Ticker;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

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

  /** One tick. Client libraries send INFO when they connect, and thousands may do so at once. */
  private static final Duration MAX_AGE = Duration.ofMillis(10);

  private final Path directory;
  private final LoadingCache<String, List<String>> cpuSeconds;
  private final LoadingCache<String, OptionalLong> residentBytes;

  public ProcessInfo() {
    this(Path.of("/proc/self"), Ticker.systemTicker());
  }

  ProcessInfo(Path directory, Ticker ticker) {
    this.directory = directory;
    Caffeine<Object, Object> caches =
        Caffeine.newBuilder().ticker(ticker).executor(Runnable::run).expireAfterWrite(MAX_AGE);
    this.cpuSeconds = caches.build(this::readCpuSeconds);
    this.residentBytes = caches.build(this::readResidentBytes);
  }

  /** Adds the fields of INFO's CPU section. Nothing is added on systems other than Linux. */
  public void addCpuTimes(BiConsumer<String, Object> out) {
    List<String> seconds = cpuSeconds.get("stat");
    for (int i = 0; i < seconds.size(); i++) {
      out.accept(TIME_FIELDS.get(i), seconds.get(i));
    }
  }

  /** Returns the resident set size, or empty on systems other than Linux. */
  public OptionalLong residentBytes() {
    return residentBytes.get("status");
  }

  private List<String> readCpuSeconds(String file) {
    Matcher times = TIMES.matcher(read(file));
    return IntStream.rangeClosed(1, times.lookingAt() ? TIME_FIELDS.size() : 0)
        .mapToDouble(i -> Long.parseLong(times.group(i)) / TICKS_PER_SECOND)
        .mapToObj(seconds -> String.format(Locale.ROOT, "%.6f", seconds))
        .toList();
  }

  private OptionalLong readResidentBytes(String file) {
    Matcher resident = RESIDENT.matcher(read(file));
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
