package dev.flotilla.system.build;

import static org.assertj.core.api.Assertions.assertThat;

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

  private final Path root;
  private final Path machine;

  /** Creates one test class per suite, named after the suite and in a separate directory. */
  SmallRepository(Path temp, String... suites) throws Exception {
    root = temp.resolve("repository");
    machine = Files.createDirectories(temp.resolve("machine/bin")).getParent();
    for (String script : List.of("run", "full", "lib/build.sh", "lib/suites.sh", "lib/tools.sh")) {
      write(".ci/" + script, Files.readString(Path.of("../.ci", script)));
      root.resolve(".ci/" + script).toFile().setExecutable(true);
    }
    write(".ci/suites", String.join("\n", suites) + "\n");
    write(".gitignore", "target/\n");
    write("module/target/test-classpath", "");
    for (String suite : suites) {
      if (!suite.startsWith("@")) {
        write(fileOf(suite.split(" ", 2)[0]), "");
      }
    }
    program("java", "[ $1 = -version ] && exec echo 'version \"25\"'; for a; do n=${a##*.}; done");
    program("mvn", "n=$1; echo \"$*\" >>$m/maven");
    for (String quiet : List.of("javac", "shellcheck", "pyflakes3", "npm", "npx")) {
      program(quiet, "exit 0");
    }
    String noRelease = "echo surfaces $(git hash-object /dev/null) >.ci/proven";
    assertThat(run("git init -q && " + noRelease).exitCode()).isZero();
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

  static String fileOf(String testClass) {
    return "module/src/test/java/of%s/%s.java".formatted(testClass, testClass);
  }

  void write(String path, String text) throws IOException {
    Files.createDirectories(root.resolve(path).getParent());
    Files.writeString(root.resolve(path), text);
  }

  /** Sets the shell commands that the stubs run for the named test class or Maven goal. */
  void on(String name, String commands) throws IOException {
    Files.writeString(machine.resolve("on-" + name), commands);
  }

  void commit() throws Exception {
    Ran ran = run("git add -A && git -c user.name=t -c user.email=t@example.org commit -qm change");
    assertThat(ran.exitCode()).as(ran.output()).isZero();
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

  List<String> due() throws Exception {
    Ran ran = run(".ci/full --due");
    assertThat(ran.exitCode()).as(ran.output()).isZero();
    return ran.output().lines().toList();
  }

  Ran run(String commands) throws Exception {
    Process process = start(commands);
    String output = process.inputReader().readAllAsString();
    return new Ran(process.waitFor(), output);
  }

  Process start(String commands) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("bash", "-c", commands).directory(root.toFile());
    String path = machine.resolve("bin") + File.pathSeparator + System.getenv("PATH");
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    builder.environment().put("PATH", path);
    builder.environment().put("JAVA_HOME", machine.toString());
    Stream.of("GIT_CONFIG_GLOBAL", "GIT_CONFIG_SYSTEM")
        .forEach(name -> builder.environment().put(name, "/dev/null"));
    return builder.redirectErrorStream(true).start();
  }
}
