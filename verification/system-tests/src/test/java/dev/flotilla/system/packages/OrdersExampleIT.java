package dev.flotilla.system.packages;

import static dev.flotilla.system.packages.Workplace.CHECKOUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Copies {@code examples/orders} out of the checkout, and runs its tests on Java 21 with only the
 * published jars. The tests in {@code outside/tests} join them, because each Spring Boot brings its
 * own major versions of JUnit and Testcontainers.
 */
final class OrdersExampleIT {
  private static final String CONTAINERS =
      """
      <dependency>
        <groupId>org.springframework.boot</groupId>
        <artifactId>spring-boot-testcontainers</artifactId>
        <scope>test</scope>
      </dependency>
      </dependencies>
      """;

  @TempDir private static Path cache;

  @ParameterizedTest
  @MethodSource("dev.flotilla.system.packages.PublishedJars#boots")
  void theTestsPass(String boot, @TempDir Path folder) throws Exception {
    Workplace project =
        new Workplace(folder, Map.of("MAVEN_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"));

    Path example = CHECKOUT.resolve("examples/orders");
    project.run("cp", "-R", example.resolve("src"), ".");
    project.run("cp", "-R", PublishedJars.PROGRAMS.resolve("tests"), "src/test/java");
    String pom =
        Files.readString(example.resolve("pom.xml"))
            .replaceFirst("<version>[\\d.]+", "<version>" + boot)
            .replace("</dependencies>", CONTAINERS);
    if (boot.startsWith("3.")) {
      // The example's README names these two changes.
      pom = pom.replace("starter-webmvc", "starter-web");
      Path beans = folder.resolve("src/main/java/com/example/orders/OrdersApplication.java");
      Files.writeString(
          beans, Files.readString(beans).replace("tools.jackson", "com.fasterxml.jackson"));
    }

    Workplace.Result result =
        PublishedJars.maven(
            project,
            pom,
            "test",
            "-Djvm=" + PublishedJars.java21().resolve("bin/java"),
            "-DargLine=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC",
            "-Dflotilla.test.java=" + System.getProperty("java.home"),
            "-Dflotilla.test.directory=" + cache);

    assertThat(result.out())
        .contains("(v" + boot + ")", "using Java 21")
        .contains("Tests run: 12, Failures: 0, Errors: 0, Skipped: 0\n");
    EmbeddedServerIT.awaitClassArchive(cache);
  }
}
