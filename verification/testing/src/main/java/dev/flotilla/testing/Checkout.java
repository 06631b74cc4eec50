package dev.flotilla.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The checkout in one of whose modules the tests run. */
public final class Checkout {
  /** The checkout's top folder, as an absolute path. */
  public static final Path ROOT =
      Stream.iterate(Path.of("").toAbsolutePath(), Objects::nonNull, Path::getParent)
          .filter(folder -> Files.isDirectory(folder.resolve(".mvn")))
          .findFirst()
          .orElseThrow();

  private Checkout() {}

  /** Returns the folders of its modules. */
  public static Stream<Path> modules() throws IOException {
    return Pattern.compile("<module>(.*)</module>")
        .matcher(Files.readString(ROOT.resolve("pom.xml")))
        .results()
        .map(module -> ROOT.resolve(module.group(1)));
  }
}
