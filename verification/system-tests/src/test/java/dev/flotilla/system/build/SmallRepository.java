package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.flotilla.testing.Checkout;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A git repository with the real scripts of {@code .ci} and stubs for Maven, Java and the linters.
 * The Maven and Java stubs log each call and then run the file {@code on-NAME}, if it exists.
 */
final class SmallRepository {
  record Ran(int exitCode, String output) {}

  private static final List<String> SCRIPTS =
      List.of("run", "full", "release", "lib/build.sh", "lib/suites.sh", "lib/tools.sh");

  private final Path root;
  private final Path machine;

  /** Takes the lines of {@code .ci/suites}, and creates a test class for each suite. */
  SmallRepository(Path temp, String... lines) throws Exception {
    root = temp.resolve("repository");
    machine = Files.createDirectories(temp.resolve("machine/bin")).getParent();
    for (String script : SCRIPTS) {
      write(".ci/" + script, Files.readString(Checkout.ROOT.resolve(".ci").resolve(script)));
      root.resolve(".ci/" + script).toFile().setExecutable(true);
    }
    write(".ci/suites", String.join("\n", lines) + "\n");
    write(".gitignore", "target/\n");
    write("module/target/test-classpath", "");
    for (String line : lines) {
      if (!line.startsWith("[")) {
        write("module/src/test/java/tests/" + line.split(" ", 2)[0] + ".java", "");
      }
    }
    program("java", "[ $1 = -version ] && exec echo 'version \"25\"'; for a; do n=${a##*.}; done");
    program("mvn", "n=$1; echo \"$*\" >>$m/maven");
    for (String quiet : List.of("javac", "shellcheck", "pyflakes3", "npm", "npx")) {
      program(quiet, "exit 0");
    }
    assertThat(run("git init -q").exitCode()).isZero();
    commit();
  }

  private void program(String name, String setsName) throws IOException {
    String text = "#!/bin/sh\nm='%s'\n%s\necho $n >>$m/calls\n[ ! -e $m/on-$n ] || . $m/on-$n\n";
    Path file = machine.resolve("bin").resolve(name);
    Files.writeString(file, text.formatted(machine, setsName)).toFile().setExecutable(true);
  }

  void breakProgram(String name) throws IOException {
    program(name, "echo " + name + " rejects \"$@\" >&2; exit 1");
  }

  void write(String path, String text) throws IOException {
    Files.createDirectories(root.resolve(path).getParent());
    Files.writeString(root.resolve(path), text);
  }

  /** Sets the shell commands that the stubs run for the named test class or Maven goal. */
  void on(String name, String commands) throws IOException {
    Files.writeString(machine.resolve("on-" + name), commands);
  }

  /** Commits all changes, if there are any, and returns the new commit's hash. */
  String commit() throws Exception {
    Ran ran = run("git add -A && git commit -q --allow-empty -m change && git rev-parse HEAD");
    assertThat(ran.exitCode()).as(ran.output()).isZero();
    return ran.output().strip();
  }

  /** The test classes and goals of Maven that have run since the last call. */
  List<String> takeCalls() throws IOException {
    Path file = machine.resolve("calls");
    List<String> calls = Files.exists(file) ? Files.readAllLines(file) : List.of();
    Files.deleteIfExists(file);
    return calls;
  }

  String argumentsOfMaven() throws IOException {
    return Files.readString(machine.resolve("maven"));
  }

  /** Like {@link #takeCalls}, but only the test classes. */
  List<String> takeSuites() throws IOException {
    return takeCalls().stream().filter(call -> call.endsWith("IT")).toList();
  }

  /** Runs a script until the suite is running, sends it SIGTERM, and checks that all of it ends. */
  void interrupt(String script, String suite) throws Exception {
    on(suite, "tail -f /dev/null & echo waiting; wait");
    Process process = start("exec " + script);
    assertThat(process.inputReader().lines().anyMatch("waiting"::equals)).isTrue();
    List<ProcessHandle> children = process.descendants().toList();

    process.toHandle().destroy();

    assertThat(process.waitFor()).isEqualTo(130);
    assertThat(children).isNotEmpty();
    // An exited process has no command, even if it has not been reaped.
    await().until(() -> children.stream().allMatch(child -> child.info().command().isEmpty()));
    on(suite, "");
  }

  Ran run(String commands) throws Exception {
    Process process = start(commands);
    String output = process.inputReader().readAllAsString();
    return new Ran(process.waitFor(), output);
  }

  private Process start(String commands) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", commands).directory(root.toFile());
    String path = machine.resolve("bin") + File.pathSeparator + System.getenv("PATH");
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    builder.environment().put("PATH", path);
    builder.environment().put("JAVA_HOME", machine.toString());
    builder.environment().put("XDG_STATE_HOME", machine.resolve("state").toString());
    for (String role : List.of("GIT_AUTHOR", "GIT_COMMITTER")) {
      builder.environment().put(role + "_NAME", "t");
      builder.environment().put(role + "_EMAIL", "t@example.org");
      // A fixed date gives every run the same hashes.
      builder.environment().put(role + "_DATE", "2020-01-01T00:00:00Z");
    }
    Stream.of("GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM")
        .forEach(name -> builder.environment().put(name, "/dev/null"));
    return builder.redirectErrorStream(true).start();
  }
}
