package dev.flotilla.bench.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.client.LocalLoadClient.Config;
import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.fake.InMemoryDrivers;
import dev.flotilla.bench.load.Mix;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.json.JsonMapper;

@Timeout(60)
final class LoadClientTest {
  @Test
  void aGeneratorInAnotherProcessRunsTrialsUntilItsInputEnds() throws Exception {
    Config config = new Config(InMemoryDrivers.class.getName(), "", List.of(), 100, 16, true);
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                LoadClient.class.getName(),
                JsonMapper.shared().writeValueAsString(config))
            .redirectErrorStream(true)
            .start();
    try {
      LoadClient client = LoadClient.forProcess(process);
      for (Mix mix : List.of(Mix.SET, Mix.GET)) {
        Reading reading = client.run(new LoadCase("only", mix, 2), 0.01, 0.2);

        assertThat(reading.failures()).isZero();
        assertThat(reading.perSecond()).isPositive();
      }
      process.getOutputStream().close();
      assertThat(process.waitFor()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}
