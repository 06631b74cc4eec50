package dev.flotilla.balancer.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** openapi-generator takes the API's description without a warning. */
final class OpenApiGeneratorIT {
  private static final String GENERATOR = "target/dependency/openapi-generator-cli.jar";
  private static final String DOCUMENT =
      "src/main/resources/dev/flotilla/balancer/http/openapi.yaml";

  @Test
  void theDocumentIsValid() throws Exception {
    assertThat(run("validate", "--recommend")).contains("No validation issues detected");
  }

  @ParameterizedTest
  @ValueSource(strings = {"java", "python", "typescript-fetch"})
  void aClientIsGenerated(String language, @TempDir Path folder) throws Exception {
    assertThat(run("generate", "-g", language, "-o", folder.toString()).lines())
        .filteredOn(line ->
            line.contains("] WARN")
                || line.contains("] ERROR")
                || line.contains("Inline schema created"))
        // Not about the document: the Python generator looks for a reference in schemas that are
        // inline.
        .filteredOn(line -> !line.endsWith("Failed to get the schema name: null"))
        .as("warnings, and types with invented names")
        .isEmpty();
    assertThat(folder).isNotEmptyDirectory();
  }

  private static String run(String... arguments) throws IOException, InterruptedException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-jar", GENERATOR));
    command.addAll(List.of(arguments));
    command.addAll(List.of("-i", DOCUMENT));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(printed).isZero();
    return printed;
  }
}
