package dev.flotilla.system.deploy;

import com.marcnuri.helm.Helm;
import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** A copy of the Helm chart, which a test may change. */
record Chart(Path folder) {
  static final Path FOLDER = Checkout.ROOT.resolve("deploy/helm/flotilla");

  static Chart copy(Path parent) throws IOException {
    Path copy = Files.createTempDirectory(parent, "chart").resolve("flotilla");
    try (Stream<Path> files = Files.walk(FOLDER)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(FOLDER.relativize(file)));
      }
    }
    return new Chart(copy);
  }

  Chart with(String file, String text) throws IOException {
    Files.writeString(folder.resolve(file), text);
    return this;
  }

  /** Renders the chart as release {@code flotilla} in namespace {@code db}. */
  String render(String values) throws IOException {
    return render(values, "1.35.0");
  }

  String render(String values, String kubernetesVersion) throws IOException {
    return new Helm(folder)
        .template()
        .withKubeVersion(kubernetesVersion)
        .withName("flotilla")
        .withNamespace("db")
        .withValuesFile(Files.writeString(folder.resolveSibling("values.yaml"), values))
        .call();
  }
}
