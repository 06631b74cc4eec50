package dev.flotilla.system.docs;

import static dev.flotilla.system.docs.MarkdownPage.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the tutorial in one shell, from the archive, outside the checkout and not as root. Only the
 * ports are replaced.
 */
@EnabledOnOs(OS.LINUX)
final class TutorialIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Pattern PORT = Pattern.compile("\\b(8080|6379)\\b");
  private static final int NOBODY = 65534;

  @TempDir private Path home;

  @Test
  void theTutorialWorksAsWritten() throws Exception {
    assumeTrue(
        Stream.of("curl", "redis-cli", "zip", "unzip", "setpriv").allMatch(StartScript::isOnPath),
        "curl, redis-cli, zip, unzip or setpriv is missing");
    assertThat(home.startsWith(ROOT)).as("%s is in the checkout", home).isFalse();
    int packed = run(List.of(ROOT.resolve("deploy/packages/archive.sh").toString(), "."));
    assertThat(packed).as(Files.readString(home.resolve("shell.out"))).isZero();
    List<ManualCommand> steps =
        ManualCommand.of(MarkdownPage.read(ROOT.resolve("docs/start/tutorial.md")));
    assertThat(steps).hasSizeGreaterThan(20);

    run(asUser("bash", "-c", script(steps)));

    assertThat(home.resolve("user")).content().matches("[1-9]\\d*\n");
    for (int i = 0; i < steps.size(); i++) {
      ManualCommand step = steps.get(i);
      String printed = Files.readString(home.resolve(i + ".out"));
      assertThat(home.resolve(i + ".code"))
          .as("%s%n%s", step, printed)
          .hasContent(String.valueOf(step.exitCode()));
      if (!step.output().isEmpty()) {
        // Unlike on other pages, numbers must be equal: they are the balances.
        assertThat(plain(printed))
            .as("%s", step)
            .matches(Pattern.quote(plain(step.output())).replaceAll(" ?… ?", "\\\\E.*\\\\Q"));
      }
    }
  }

  /** Builds a script that exits at the first step whose exit code differs from the page's. */
  private static String script(List<ManualCommand> steps) {
    int base = FreePorts.base();
    Map<String, Integer> ports = Map.of("8080", base, "6379", base - 8080 + 6379);
    StringBuilder script =
        new StringBuilder("id -u >user\ntar -xf flotilla-*.tar.gz && cd flotilla-*/ || exit\n");
    for (int i = 0; i < steps.size(); i++) {
      String text =
          PORT.matcher(steps.get(i).text())
              .replaceAll(port -> String.valueOf(ports.get(port.group())));
      script.append(
          "{ %s\n} </dev/null >~/%2$d.out 2>&1\ncode=$?; echo $code >~/%2$d.code; ((code == %3$d)) || exit\n"
              .formatted(text, i, steps.get(i).exitCode()));
    }
    return script.toString();
  }

  private List<String> asUser(String... command) throws IOException {
    List<String> all = new ArrayList<>();
    if ("root".equals(System.getProperty("user.name"))) {
      Files.setAttribute(home, "unix:uid", NOBODY);
      Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxr-xr-x"));
      all.addAll(List.of("setpriv", "--reuid=" + NOBODY, "--regid=" + NOBODY, "--clear-groups"));
    }
    all.addAll(List.of(command));
    return all;
  }

  private int run(List<String> command) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(home.resolve("shell.out").toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().retainAll(List.of("PATH", "FLOTILLA_JAVA_OPTS"));
    environment.put("HOME", home.toString());
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("FLOTILLA_START_CACHE", "off");
    Process process = builder.start();
    try {
      assertThat(process.waitFor(TIMEOUT)).as("%s ends", command.getFirst()).isTrue();
      return process.exitValue();
    } finally {
      process.destroyForcibly();
    }
  }

  private static String plain(String text) {
    return text.strip().replaceAll("\\s+", " ");
  }

  @AfterEach
  void stopWhatAFailureHasLeft() {
    List<ProcessHandle> left = new ArrayList<>();
    ProcessFile.read(home.resolve("flotilla-tutorial/flotilla-data"))
        .flatMap(file -> ProcessHandle.of(file.launcherPid()))
        .ifPresent(launcher -> {
          left.add(launcher);
          launcher.descendants().forEach(left::add);
        });
    left.forEach(ProcessHandle::destroyForcibly);
    left.forEach(process -> process.onExit().join());
  }
}
