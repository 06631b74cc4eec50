package dev.flotilla.raft.env;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Errors of the operating system that the JDK, Netty and RocksDB report only as text. The C library
 * translates that text into the language of the process, so this class also matches the translation
 * that {@code strerror} returns.
 */
public enum SystemError {
  NO_SUCH_FILE("No such file or directory", 2, 2),
  INTERRUPTED("Interrupted system call", 4, 4),
  TRY_AGAIN("Resource temporarily unavailable", 11, 35),
  NO_MEMORY("Cannot allocate memory", 12, 12),
  TOO_MANY_FILES_IN_SYSTEM("Too many open files in system", 23, 23),
  TOO_MANY_FILES("Too many open files", 24, 24),
  NO_SPACE("No space left on device", 28, 28),
  QUOTA_EXCEEDED("Disk quota exceeded", 122, 69),
  ADDRESS_IN_USE("Address already in use", 98, 48);

  private static final int MAX_TEXT_BYTES = 1_024;

  private final String english;
  private final int errno;

  SystemError(String english, int onLinux, int onMacOs) {
    this.english = english;
    this.errno = System.getProperty("os.name", "").startsWith("Mac") ? onMacOs : onLinux;
  }

  /** Returns whether the message of a failure names this error. */
  public boolean isIn(@Nullable String message) {
    if (message == null) {
      return false;
    }
    if (message.toLowerCase(Locale.ROOT).contains(english.toLowerCase(Locale.ROOT))) {
      return true;
    }
    byte[] translated = Translations.BY_ERROR.getOrDefault(this, new byte[0]);
    // The JDK decodes the text by the locale, native libraries as UTF-8.
    Charset local =
        Charset.forName(System.getProperty("native.encoding", ""), StandardCharsets.UTF_8);
    return translated.length > 0
        && (message.contains(new String(translated, local))
            || message.contains(new String(translated, StandardCharsets.UTF_8)));
  }

  /** The localized error texts, loaded lazily so that startup does not pay for native calls. */
  private static final class Translations {
    static final Map<SystemError, byte[]> BY_ERROR = load();

    @SuppressWarnings("restricted") // strerror returns a string that ends with a zero byte
    private static Map<SystemError, byte[]> load() {
      Map<SystemError, byte[]> texts = new EnumMap<>(SystemError.class);
      if (Stream.of("LC_ALL", "LC_MESSAGES", "LANG")
          .map(System::getenv)
          .allMatch(Objects::isNull)) {
        return texts;
      }
      try {
        Linker linker = Linker.nativeLinker();
        MethodHandle strerror =
            linker.downcallHandle(
                linker.defaultLookup().findOrThrow("strerror"),
                FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_INT));
        for (SystemError error : values()) {
          MemorySegment text = (MemorySegment) strerror.invokeExact(error.errno);
          // ISO-8859-1 preserves every byte.
          Charset latin1 = StandardCharsets.ISO_8859_1;
          texts.put(error, text.reinterpret(MAX_TEXT_BYTES).getString(0, latin1).getBytes(latin1));
        }
      } catch (Throwable e) {
        LoggerFactory.getLogger(SystemError.class)
            .warn("errors of the operating system are recognized in English only", e);
      }
      return texts;
    }
  }
}
