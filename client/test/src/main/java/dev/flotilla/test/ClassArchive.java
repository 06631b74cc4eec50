package dev.flotilla.test;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The CDS archive that shortens a server's start, beside its jars. The first server lists the
 * classes that it loads, and a background process archives them. That process takes some seconds,
 * opens no port, and may finish after the tests. The archive is optional, so nothing fails with it.
 */
final class ClassArchive {
  /** After this time, the process that began an archive is taken to have failed. */
  private static final Duration RETRY_AFTER = Duration.ofMinutes(10);

  private final ServerJava java;
  private final ServerJars jars;
  private final String name;
  private final Path recording;

  ClassArchive(ServerJava java, ServerJars jars, Path scratch) {
    this.java = java;
    this.jars = jars;
    this.name = ServerJars.digest(java.identity());
    this.recording = scratch.resolve("classes");
  }

  /** Returns the options with which a server uses the archive, or else records for one. */
  List<String> options() {
    return Files.exists(jars.directory().resolve(name + ".jsa"))
        ? List.of("-XX:SharedArchiveFile=" + name + ".jsa", "-XX:+VerifySharedSpaces")
        : List.of("-XX:DumpLoadedClassList=" + recording);
  }

  /** Starts to create the archive, if a server has recorded and no other JVM is creating it. */
  void createIfRecorded() {
    File list = jars.directory().resolve(name + ".classes").toFile();
    if (list.exists()
        && System.currentTimeMillis() - list.lastModified() > RETRY_AFTER.toMillis()) {
      list.delete();
    }
    try {
      if (!Files.exists(recording) || !list.createNewFile()) {
        return;
      }
      // The server is still writing, so the last line may be incomplete.
      String classes = Files.readString(recording, ISO_8859_1);
      Files.writeString(
          list.toPath(), classes.substring(0, classes.lastIndexOf('\n') + 1), ISO_8859_1);
      ProcessBuilder dump =
          java.command(
              jars,
              List.of(
                  "-Xshare:dump",
                  "-XX:+AOTClassLinking",
                  "-XX:SharedClassListFile=" + list.getName(),
                  "-XX:SharedArchiveFile=" + name + ".next"));
      // A shell renames the result, because this JVM may have ended by then.
      String script = "nice \"$@\" && mv \"$0.next\" \"$0.jsa\" && rm \"$0.classes\"";
      dump.command().addAll(0, List.of("/bin/sh", "-c", script, name));
      dump.redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    } catch (IOException e) {
      System.getLogger(ClassArchive.class.getName())
          .log(System.Logger.Level.WARNING, "cannot speed up the test server's next start", e);
    }
  }
}
