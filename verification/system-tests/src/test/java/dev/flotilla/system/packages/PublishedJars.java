package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** This build's Maven repository, as programs outside the checkout use it. */
final class PublishedJars {
  static final Path REPOSITORY = CHECKOUT.resolve("target/repository");
  static final Path PROGRAMS = Path.of("src/test/resources/outside").toAbsolutePath();
  private static final List<String> BOOTS = List.of("3.5.16", "4.0.10", "4.1.4", "4.2.1");

  private PublishedJars() {}

  static String version() throws IOException {
    try (Stream<Path> entries = Files.list(REPOSITORY.resolve("dev/flotilla/flotilla-client"))) {
      return entries.filter(Files::isDirectory).findAny().orElseThrow().getFileName().toString();
    }
  }

  static Path jar(String artifact) throws IOException {
    return REPOSITORY.resolve(
        "dev/flotilla/%1$s/%2$s/%1$s-%2$s.jar".formatted(artifact, version()));
  }

  /** Returns the oldest and the newest Spring Boot, or those of {@code -Dflotilla.matrix}. */
  static List<String> boots() {
    String matrix = System.getProperty("flotilla.matrix");
    if (matrix == null) {
      return List.of(BOOTS.getFirst(), BOOTS.getLast());
    }
    return matrix.contains(".") ? List.of(matrix.split(",", -1)) : BOOTS;
  }

  static Path java21() {
    String home = System.getenv("JAVA_21_HOME");
    assertThat(home != null || System.getProperty("flotilla.matrix") == null)
        .as("JAVA_21_HOME names a JDK 21")
        .isTrue();
    assumeTrue(home != null, "JAVA_21_HOME does not name a JDK 21");
    return Path.of(home);
  }

  /**
   * Writes the pom and runs Maven. Uses a separate local repository, because the user's repository
   * would cache this build's jars forever. Artifacts that the user's repository has are not
   * downloaded.
   */
  static Workplace.Result maven(Workplace project, String pom, String... arguments)
      throws IOException, InterruptedException {
    Path local = Path.of("target/outside-repository").toAbsolutePath();
    project.run("rm", "-rf", local.resolve("dev/flotilla"));
    String repositories =
        """
        <repositories>
          <repository><id>flotilla</id><url>%1$s</url></repository>
          <repository>%2$s</repository>
        </repositories>
        <pluginRepositories>
          <pluginRepository>%2$s</pluginRepository>
        </pluginRepositories>
        """
            .formatted(
                REPOSITORY.toUri(),
                "<id>user</id><url>file:${user.home}/.m2/repository</url>"
                    + "<releases><checksumPolicy>ignore</checksumPolicy></releases>");
    Files.writeString(
        project.folder().resolve("pom.xml"),
        pom.replace("</project>", repositories + "</project>"));
    Stream<String> maven = Stream.of("mvn", "--batch-mode", "-ntp", "-Dmaven.repo.local=" + local);
    return project.run(Stream.concat(maven, Stream.of(arguments)).toArray());
  }
}
