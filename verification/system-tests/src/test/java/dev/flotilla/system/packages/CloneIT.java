package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.system.docs.ManualNote;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows a user's steps with a fresh clone and Maven. The clone does not include uncommitted
 * changes.
 */
@EnabledOnOs(OS.LINUX)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class CloneIT {
  private static final List<String> ARTIFACTS =
      List.of("flotilla-client", "flotilla-spring-boot-starter", "flotilla-test");

  @TempDir private static Path temp;
  private static Path localRepository;
  private static Workplace user;

  @BeforeAll
  static void cloneTheCheckout() throws Exception {
    assumeTrue(Files.exists(CHECKOUT.resolve(".git")), "these sources are not in git");
    assumeTrue(
        Stream.of("git", "mvn", "curl").allMatch(StartScript::isOnPath),
        "git, Maven or curl is missing");
    localRepository = repositoryWithoutFlotilla();
    new Workplace(temp, Map.of()).run("git", "clone", "--depth=1", "file://" + CHECKOUT, "clone");
    user =
        new Workplace(
            temp.resolve("clone"),
            Map.of(
                "JAVA_HOME",
                System.getProperty("java.home"),
                "MAVEN_OPTS",
                "-XX:TieredStopAtLevel=1 -Dmaven.repo.local=" + localRepository,
                "FLOTILLA_START_CACHE",
                "off"));
  }

  @Test
  @Order(1)
  void theFirstStartBuildsAndAnswersTheReadmesCalls() throws Exception {
    assertThat(QuickStart.run(user, user.folder().resolve("flotilla"), "")).contains("Building");
  }

  @Test
  void theClientIsInstalledAndDeployedAsTheManualSays(@TempDir Path remote) throws Exception {
    List<String> steps =
        ManualNote.runBy(CloneIT.class, "docs/develop/java.md", "Versions and repositories");
    assertThat(steps).hasSize(2);

    user.run("sh", "-c", steps.getFirst());
    for (String artifact : ARTIFACTS) {
      assertThat(files(localRepository, artifact)).contains(".jar", ".pom");
    }

    user.run("sh", "-c", steps.getLast().replace("ID::URL", "company::" + remote.toUri()));
    for (String artifact : ARTIFACTS) {
      assertThat(files(remote, artifact)).contains(".jar", ".pom", "-sources.jar", "-javadoc.jar");
    }
  }

  /**
   * Must not run first, because the first test needs an unbuilt clone. {@link PackagesIT} tests the
   * contents of the packages.
   */
  @Test
  @Order(2)
  void oneCommandBuildsThePackages() throws Exception {
    assumeTrue(
        Stream.of("zip", "unzip", "dpkg-deb").allMatch(StartScript::isOnPath),
        "zip, unzip or dpkg-deb is missing");
    List<String> steps = ManualNote.runBy(CloneIT.class, "README.md", "Install");
    assertThat(steps).hasSize(1);

    user.run("sh", "-c", steps.getFirst());

    assertThat(user.run("sh", "-c", "cd target/packages && sha256sum -c SHA256SUMS").out())
        .contains(".deb: OK", ".tar.gz: OK", ".tgz: OK");
  }

  /** What follows the version in the names of an artifact's files. */
  private static List<String> files(Path repository, String artifact) throws IOException {
    try (Stream<Path> files = Files.walk(repository.resolve("dev/flotilla").resolve(artifact))) {
      return files
          .map(file -> file.getFileName().toString().replaceFirst(artifact + "-[0-9.]*[0-9]", ""))
          .toList();
    }
  }

  /**
   * Creates a local Maven repository that links into the user's repository. This avoids downloading
   * everything again, and keeps this test's client out of the user's repository.
   */
  private static Path repositoryWithoutFlotilla() throws IOException {
    Path users =
        Path.of(
            System.getProperty(
                "localRepository", System.getProperty("user.home") + "/.m2/repository"));
    Path own = temp.resolve("repository");
    linkAllBut("dev", users, own);
    linkAllBut("flotilla", users.resolve("dev"), own.resolve("dev"));
    return own;
  }

  private static void linkAllBut(String name, Path from, Path to) throws IOException {
    Files.createDirectory(to);
    if (Files.isDirectory(from)) {
      try (Stream<Path> entries = Files.list(from)) {
        for (Path entry : entries.filter(each -> !each.endsWith(name)).toList()) {
          Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
        }
      }
    }
  }
}
