package dev.flotilla.common.net;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Looks up the name of the local machine. */
public final class LocalHost {
  private LocalHost() {}

  /** Returns the host name without a DNS lookup, or empty if it is unavailable. */
  public static Optional<String> name() {
    try {
      return Optional.of(Files.readString(Path.of("/proc/sys/kernel/hostname")).strip());
    } catch (IOException e) {
      return Optional.ofNullable(System.getenv("HOSTNAME"));
    }
  }
}
