package dev.flotilla.system.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Checkout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests the arguments that the container's start script passes to a node. */
@EnabledOnOs(OS.LINUX)
class StartScriptTest {
  private static final Path SCRIPT = Checkout.ROOT.resolve("deploy/docker/start");

  @TempDir private Path directory;

  @BeforeEach
  void putAnEchoInThePlaceOfTheProgram() throws IOException {
    Files.copy(SCRIPT, directory.resolve("start"));
    Files.writeString(directory.resolve("flotilla"), "#!/usr/bin/env bash\necho \"$*\"\n");
    for (String name : List.of("start", "flotilla")) {
      Files.setPosixFilePermissions(
          directory.resolve(name), PosixFilePermissions.fromString("rwxr-xr-x"));
    }
  }

  private record Ran(int exitCode, String output, String complaint) {}

  private Ran start(Map<String, String> environment, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(directory.resolve("start").toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    Path errors = directory.resolve("errors");
    builder.redirectError(errors.toFile());
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(20, TimeUnit.SECONDS)).isTrue();
    return new Ran(process.exitValue(), output.strip(), Files.readString(errors).strip());
  }

  @Test
  void outsideAStatefulSetArgumentsPassThroughUnchanged() throws Exception {
    assertThat(start(Map.of(), "node", "--name", "n1").output()).isEqualTo("node --name n1");
    assertThat(start(Map.of()).output()).isEmpty();
  }

  @Test
  void inAStatefulSetThePodsOrdinalSaysWhichNodeItIs() throws Exception {
    Map<String, String> third = Map.of("NODE_NUMBER_BASE", "200", "POD_NAME", "flotilla-g2-2");
    assertThat(start(third, "node", "--config", "c").output())
        .isEqualTo("node --config c --name n203");
    assertThat(start(third, "balancer").output()).isEqualTo("balancer");
    Ran nameless = start(Map.of("NODE_NUMBER_BASE", "200", "POD_NAME", "flotilla"), "node");
    assertThat(nameless.exitCode()).isEqualTo(78);
    assertThat(nameless.complaint()).contains("POD_NAME");
  }
}
