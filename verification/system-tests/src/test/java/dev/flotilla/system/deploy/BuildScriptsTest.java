package dev.flotilla.system.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
final class BuildScriptsTest {
  /** With CDPATH set, cd prints the directory that it finds. */
  @ParameterizedTest
  @ValueSource(strings = {"packages/build.sh", "packages/archive.sh", "docker/build.sh"})
  void aScriptFindsItsCheckoutWhenCdpathIsExported(String script) throws Exception {
    ProcessBuilder builder = new ProcessBuilder("bash", "deploy/" + script, "--wrong", "wrong");
    builder.directory(Checkout.ROOT.toFile()).redirectErrorStream(true);
    builder.environment().put("CDPATH", ".");
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(output).as("the complaint about the arguments").startsWith("error: ");
    assertThat(process.waitFor()).isEqualTo(2);
  }
}
