package dev.flotilla.system.behaviour;

import dev.flotilla.server.json.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * The observed result of a step.
 *
 * @param step the step's line in {@code steps.txt}
 * @param facts {@code status}, {@code header} and {@code body} of a request, or {@code exit},
 *     {@code out} and {@code err} of a command
 */
record Answer(String step, JsonNode facts) {
  static final Path FOLDER = Path.of("src/test/resources/behaviour");

  /** Returns the lines of a file in {@link #FOLDER}, without comments and blank lines. */
  static List<String> lines(String file) throws IOException {
    return Files.readAllLines(FOLDER.resolve(file)).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .toList();
  }

  static Answer parse(String line) {
    JsonNode parsed = Json.MAPPER.readTree(line);
    return new Answer(parsed.path("step").asString(), parsed.path("facts"));
  }

  String line() {
    return Json.text(Json.object("step", step, "facts", facts));
  }
}
