package dev.flotilla.launcher;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The start script of an installation, with a {@code java} that prints its arguments. */
record InstalledScript(Path home) {
  record Started(int exitCode, List<String> lines) {}

  static InstalledScript in(Path home) throws IOException {
    InstalledScript script = new InstalledScript(home);
    script.program("flotilla", Files.readString(Path.of("../flotilla")));
    script.program("bin/java", "#!/bin/sh\nprintf '%s\\n' \"$@\"\n");
    script.file("release", "JAVA_VERSION=\"25\"\n");
    Files.createDirectory(home.resolve("lib"));
    return script;
  }

  Path file(String name, String text) throws IOException {
    Path file = home.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  /** Writes an executable file. Files in {@code bin} are on the script's PATH. */
  void program(String name, String text) throws IOException {
    Files.setPosixFilePermissions(file(name, text), PosixFilePermissions.fromString("rwx------"));
  }

  Started start(Map<String, String> variables, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(home.resolve("flotilla").toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(command).directory(home.toFile()).redirectErrorStream(true);
    builder.environment().clear();
    builder.environment().put("PATH", home.resolve("bin") + ":" + System.getenv("PATH"));
    builder.environment().put("HOME", home.toString());
    builder.environment().put("JAVA_HOME", home.toString());
    builder.environment().putAll(variables);
    Process process = builder.start();
    List<String> lines =
        new String(process.getInputStream().readAllBytes(), UTF_8).lines().toList();
    return new Started(process.waitFor(), lines);
  }
}
