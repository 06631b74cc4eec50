package dev.flotilla.system.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** {@code helm upgrade --reuse-values}, which renders this chart with an earlier values.yaml. */
@EnabledOnOs(OS.LINUX)
@ResourceLock("Helm's native library")
class HelmUpgradeTest {
  private static final Path EARLIER = Path.of("src/test/resources/helm");
  private static final String WITHOUT_TLS = "0.1.0-1f050935";
  private static final String EVERYTHING =
      """
      tls: {certManager: true}
      backup: {enabled: true, target: "s3://b/p", keySecret: k, s3: {region: west, secret: s}}
      restore: {enabled: true}
      metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}
      """;

  @TempDir private Path directory;

  private Chart reusing(String release) throws IOException {
    return Chart.copy(directory)
        .with("values.yaml", Files.readString(EARLIER.resolve(release + ".yaml")));
  }

  private static JsonNode defaults(Path file) throws IOException {
    return Manifests.parse(Files.readString(file)).all().getFirst();
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"})
  void everyTemplateRendersAsInANewInstallation(String release) throws IOException {
    for (String values : List.of("{}", EVERYTHING)) {
      assertThat(reusing(release).render(values)).isEqualTo(Chart.copy(directory).render(values));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        WITHOUT_TLS,
        "0.1.0-cac1a9d0",
        "0.2.0",
        "0.3.0",
        "0.4.0",
        "0.5.0",
        "0.6.0",
        "0.7.0"
      })
  void aValueThatWasAddedSinceHasItsDefault(String release) throws IOException {
    String rendered =
        reusing(release)
            .with(
                "templates/extra.yaml",
                "{{ include \"flotilla.completeValues\" . }}"
                    + "{kind: Values, values: {{ toJson .Values }}}")
            .render("tls: {insecure: false}");

    assertComplete(
        "",
        Manifests.parse(rendered).ofKind("Values").getFirst().path("values"),
        defaults(EARLIER.resolve(release + ".yaml")),
        defaults(Chart.FOLDER.resolve("values.yaml")));
  }

  private static void assertComplete(String path, JsonNode found, JsonNode before, JsonNode now) {
    if (before.isMissingNode()) {
      assertThat(found).as("%s in added-values.yaml", path).isEqualTo(now);
    } else {
      for (String key : now.propertyNames()) {
        assertComplete(path + "." + key, found.path(key), before.path(key), now.path(key));
      }
    }
  }

  /** Otherwise the result depends on the order in which Helm renders the templates. */
  @Test
  void everyTemplateCompletesTheValuesFirst() throws IOException {
    try (Stream<Path> files = Files.walk(Chart.FOLDER.resolve("templates"))) {
      assertThat(
              files.filter(Files::isRegularFile).filter(file -> !file.toString().endsWith(".tpl")))
          .isNotEmpty()
          .allSatisfy(file ->
              assertThat(file).content().startsWith("{{- include \"flotilla.completeValues\" ."));
    }
  }

  @Test
  void aClusterFromBeforeTlsDoesNotGetItUnasked() {
    assertThatThrownBy(() -> reusing(WITHOUT_TLS).render("{}"))
        .hasMessageContaining("--set tls.insecure=true");
  }

  @Test
  void valuesSetToNullAreNotRestoredToTheirDefaults() throws IOException {
    String values =
        """
        security: {uid: null}
        backup: {enabled: true, targetClaim: disk, resources: {limits: null}}
        """;
    JsonNode service =
        Manifests.parse(reusing("0.3.0").render(values)).the("Deployment", "flotilla-backup");

    assertThat(service.findValues("runAsUser")).isEmpty();
    assertThat(Manifests.containerOf(service).path("resources").propertyNames())
        .containsExactly("requests");
  }
}
