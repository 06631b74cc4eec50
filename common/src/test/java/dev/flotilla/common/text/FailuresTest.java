package dev.flotilla.common.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FailuresTest {
  @Test
  void ordinaryFailuresAreDescribedInWords() {
    assertThat(Failures.describe(new UncheckedIOException(new NoSuchFileException("/a$1"))))
        .isEqualTo("there is no such file: /a$1");
    assertThat(Failures.describe(new CompletionException(new TimeoutException())))
        .isEqualTo("timed out");
    assertThat(Failures.describe(new UnknownHostException("db1"))).isEqualTo("unknown host: db1");
    assertThat(Failures.describe(new OutOfMemoryError("Java heap space")))
        .isEqualTo("out of memory: Java heap space");
    assertThat(Failures.withoutClassNames("no answer: " + new ConnectException("refused")))
        .isEqualTo("no answer: refused");
  }

  @Test
  void anUnexpectedExceptionIsDescribedWithItsClassName() {
    assertThat(Failures.describe(new NullPointerException("x")))
        .isEqualTo("NullPointerException: x");
  }

  @Test
  void aDeniedAccessNamesTheOwner(@TempDir Path folder) throws IOException {
    Path file = folder.resolve("absent/LOCK");
    assertThat(Failures.describe(new IOException(new AccessDeniedException(file.toString()))))
        .startsWith(
            "permission denied: %s (%s belongs to %s, and"
                .formatted(file, folder, Files.getOwner(folder).getName()));
  }
}
