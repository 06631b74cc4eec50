package dev.flotilla.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which Java runtime the start script selects. */
final class StartScriptJavaTest {
  @TempDir private Path home;

  @Test
  void thePackagesRuntimeGivesWayOnlyToJavaHome() throws Exception {
    InstalledScript script = InstalledScript.in(home);
    for (String java : List.of("runtime", "chosen", ".")) {
      script.program(java + "/bin/java", "#!/bin/sh\necho " + java + "\n");
      script.file(java + "/release", "JAVA_VERSION=\"25\"\n");
    }
    Map<String, String> unset = Map.of("JAVA_HOME", "");
    assertThat(script.start(Map.of("JAVA_HOME", home + "/chosen")).lines())
        .containsExactly("chosen");
    assertThat(script.start(unset).lines()).containsExactly("runtime");

    script.file("runtime/release", "JAVA_VERSION=\"17\"\n");
    assertThat(script.start(unset).lines()).as("the one on the PATH").containsExactly(".");
  }

  @Test
  void noOptionThatANewerJavaLacksIsFatal() throws Exception {
    InstalledScript script = InstalledScript.in(home);
    script.file("balancer.aot", "a cache");
    Map<String, String> memory = Map.of("FLOTILLA_MEMORY", "2GiB");
    assertThat(script.start(memory, "balancer").lines())
        .as("on the tested Java, a typo in the user's options is still reported")
        .contains("-XX:InitiatingHeapOccupancyPercent=65")
        .doesNotContain("-XX:+IgnoreUnrecognizedVMOptions");

    script.file("release", "JAVA_VERSION=\"29\"\n");
    assertThat(script.start(memory, "balancer").lines())
        .contains("-XX:+IgnoreUnrecognizedVMOptions", "-XX:G1IHOP=65")
        .noneMatch(option -> option.contains("InitiatingHeap"))
        .as("an unknown log tag is fatal even so")
        .noneMatch(option -> option.matches("-Xlog:(?!disable|all=).*"));
  }

  @Test
  void aCheckoutWithoutACompilerSaysHowToGetAJdk() throws Exception {
    InstalledScript script = InstalledScript.in(home);
    Files.delete(home.resolve("lib"));
    script.file("launcher/build.sh", Files.readString(Path.of("build.sh")));

    InstalledScript.Started started = script.start(Map.of(), "up");
    assertThat(started.exitCode()).isEqualTo(78);
    assertThat(started.lines()).singleElement().asString().contains("needs a JDK 25", "JAVA_HOME");
  }
}
