package dev.flotilla.server.node;

import dev.flotilla.common.task.Tasks;
import io.netty.channel.epoll.Epoll;
import io.netty.handler.ssl.OpenSsl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads Netty's epoll transport and BoringSSL. Netty unpacks them at every start, and silently
 * falls back to NIO and the JDK's TLS if its directory is read-only, full or mounted {@code
 * noexec}.
 */
public final class NativeLibraries {
  private static final Logger LOG = LoggerFactory.getLogger(NativeLibraries.class);
  private static final String WORK_DIRECTORY = "io.netty.native.workdir";
  private static final long NEEDED_BYTES = 8 << 20;

  private NativeLibraries() {}

  /**
   * Loads the libraries and logs the result. Must run before anything uses Netty, which reads its
   * directory once.
   *
   * @param own directories to which the process writes anyway
   */
  public static void load(List<Path> own, boolean usesTls) {
    List<Path> candidates = new ArrayList<>(own);
    Stream.of("flotilla.native", "java.io.tmpdir")
        .map(System::getProperty)
        .filter(Objects::nonNull)
        .forEach(directory -> candidates.add(Path.of(directory)));
    if (System.getProperty(WORK_DIRECTORY) == null) {
      candidates.stream()
          .filter(NativeLibraries::isUsable)
          .findFirst()
          .ifPresent(directory -> System.setProperty(WORK_DIRECTORY, directory.toString()));
    }
    boolean epoll = Epoll.isAvailable();
    boolean boringSsl = usesTls && OpenSsl.isAvailable();
    LOG.info(
        "event=native-libraries transport={} tls={}",
        epoll ? "epoll" : "NIO",
        !usesTls ? "off" : boringSsl ? "BoringSSL" : "JDK");

    List<String> missing = new ArrayList<>();
    if (!epoll && !Boolean.getBoolean("io.netty.transport.noNative")) {
      missing.add("epoll");
    }
    if (usesTls && !boringSsl && !Boolean.getBoolean("io.netty.handler.ssl.noOpenSsl")) {
      missing.add("BoringSSL");
    }
    if (!missing.isEmpty() && isSupportedPlatform()) {
      String names = String.join(" and ", missing);
      String chosen = System.getProperty(WORK_DIRECTORY);
      LOG.warn(
          "event=native-fallback missing=\"{}\" directories=\"{}\" reason=\"{}\"",
          names,
          chosen == null ? candidates : chosen,
          reason(epoll ? OpenSsl.unavailabilityCause() : Epoll.unavailabilityCause()));
      Tasks.PROCESS.reportUntilRestart(Tasks.NATIVE_LIBRARIES, names);
    }
  }

  /** Tries the directory. A file on a {@code noexec} mount is not executable, whatever its mode. */
  private static boolean isUsable(Path directory) {
    try {
      Path probe = Files.createTempFile(directory, "native", ".tmp");
      try {
        return probe.toFile().setExecutable(true)
            && Files.isExecutable(probe)
            && probe.toFile().getUsableSpace() >= NEEDED_BYTES;
      } finally {
        Files.delete(probe);
      }
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean isSupportedPlatform() {
    return System.getProperty("os.name").equals("Linux")
        && Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"));
  }

  private static String reason(Throwable failure) {
    return String.valueOf(Objects.requireNonNullElse(failure.getCause(), failure).getMessage());
  }
}
