package dev.flotilla.launcher.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The earlier spellings of --cluster never send a command to another cluster. */
final class ClusterOptionTest {
  private static final Map<String, String> EARLIER =
      Map.of("FLOTILLA_BALANCER", "far:9", "FLOTILLA_DATA_DIR", "there");

  private static ClusterOption parse(Map<String, String> environment, String... arguments) {
    return CommandLine.populateCommand(new ClusterOption(environment), arguments);
  }

  @Test
  void theEarlierVariablesWorkSideBySide() {
    assertThat(parse(EARLIER).balancer()).contains(URI.create("http://far:9"));
    assertThat(parse(EARLIER).directory()).isEqualTo(Path.of("there"));
    assertThat(parse(Map.of("FLOTILLA_DATA_DIR", "there")).balancer()).isEmpty();
  }

  @Test
  void flagsAndTheNewVariableWinOverThem() {
    assertThat(parse(EARLIER, "-c", "here").balancer()).isEmpty();
    assertThat(parse(EARLIER, "-b", "near").balancer()).contains(URI.create("http://near"));
    ClusterOption both = parse(Map.of("FLOTILLA_BALANCER", "far:9", "FLOTILLA_CLUSTER", "here"));
    assertThat(both.balancer()).isEmpty();
    assertThat(both.directory()).isEqualTo(Path.of("here"));
  }

  @Test
  void theEarlierFlagsMayStandBesideTheDataDirectory() {
    assertThat(parse(Map.of(), "--balancer", "near:8", "--data-dir", "here").balancer())
        .contains(URI.create("http://near:8"));
    assertThat(parse(Map.of(), "--config", "a.yaml", "--data-dir", "here").file())
        .contains(Path.of("a.yaml"));
  }

  @Test
  void aCommandForTheLocalClusterRefusesABalancer() {
    assertThatThrownBy(parse(Map.of(), "-b", "near:8")::directory).hasMessageContaining("near:8");
  }
}
