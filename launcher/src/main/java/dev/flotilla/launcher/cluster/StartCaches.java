package dev.flotilla.launcher.cluster;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.springframework.util.FileSystemUtils;

/**
 * {@code flotilla rehearse}: makes the JVM's AOT caches, which hold loaded classes and method
 * profiles (JEP 514, 515). A temporary cluster runs the {@link AotTrainingRun} while its JVMs
 * record, and each recording then becomes a cache. The JVM loads all that a cache lists, so each
 * role has its own. Caches are optional, so a failure only leaves one missing.
 */
public final class StartCaches {
  /** A cluster to train on: its name as an argument, its JVMs' roles, and its options of up. */
  private record Training(String name, List<String> roles, List<String> options) {}

  private static final List<Training> TRAININGS =
      List.of(
          new Training(
              "processes",
              List.of("balancer", "node"),
              // Transactions take two phases only across groups.
              List.of("--processes", "--groups", "2", "--nodes", "3")),
          new Training("up", List.of("up"), List.of()),
          new Training("single", List.of("single"), List.of("--single")));

  private static final List<String> BASE_PORTS = List.of("27080", "29080", "31080");
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(2);

  /** Generous, because the processes have the lowest priority. */
  private static final Duration PROCESS_TIMEOUT = Duration.ofHours(1);

  private final String script;
  private final Path caches;
  private final Path work;

  StartCaches(String script, Path caches, Path work) {
    this.script = script;
    this.caches = caches;
    this.work = work;
  }

  /** Takes {@code rehearse}, then optionally a training, and a process with which to end. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    List<String> wanted = arguments.length > 1 ? List.of(arguments[1]) : List.of("processes", "up");
    if (!TRAININGS.stream().map(Training::name).toList().containsAll(wanted)) {
      System.err.println("error: expected processes, up or single after rehearse.");
      System.exit(2);
    }
    StartCaches maker =
        new StartCaches(
            StartScript.require(StartScript.path(), "flotilla rehearse"),
            Path.of(System.getProperty("flotilla.caches", ".")),
            Files.createTempDirectory("flotilla-rehearsal"));
    Runtime.getRuntime().addShutdownHook(new Thread(maker::cleanUp, "end-rehearsal"));
    if (arguments.length > 2) {
      ProcessHandle.of(Long.parseLong(arguments[2]))
          .ifPresentOrElse(
              parent -> parent.onExit().thenRun(() -> System.exit(0)), () -> System.exit(0));
    }
    maker.make(wanted, List.of(System.getProperty("flotilla.missingCaches", "").split(" ")));
  }

  /** Runs those of the wanted trainings that make the cache of a missing role. */
  void make(List<String> wanted, List<String> missingRoles)
      throws IOException, InterruptedException {
    for (Training training : TRAININGS) {
      if (wanted.contains(training.name())
          && !Collections.disjoint(training.roles(), missingRoles)) {
        train(training);
      }
    }
  }

  private void train(Training training) throws IOException, InterruptedException {
    for (String port : BASE_PORTS) {
      Path run = Files.createTempDirectory(work, training.name());
      FileTime began = Files.getLastModifiedTime(run);
      if (record(training, port, run)) {
        for (String role : training.roles()) {
          makeCache(role, run, began);
        }
        return;
      }
    }
  }

  /** Returns false if the cluster did not start, as when one of its ports is in use. */
  private boolean record(Training training, String port, Path run)
      throws IOException, InterruptedException {
    String data = run.resolve("data").toString();
    ProcessBuilder up = flotilla(run, "up", "--data-dir", data, "--base-port", port);
    up.command().addAll(training.options());
    up.environment().put("FLOTILLA_REHEARSAL", run.toString());
    Process cluster = up.start();
    Poller.SYSTEM.until(() -> isReady(run) || !cluster.isAlive(), READY_TIMEOUT, 200);
    if (!isReady(run)) {
      kill(cluster.toHandle());
      return false;
    }
    // Short commands use a CDS archive: for them, method profiles cost more time than they save.
    Files.deleteIfExists(caches.resolve("command.jsa"));
    ProcessBuilder commands = flotilla(run, "rehearse-commands");
    commands.environment().put("FLOTILLA_CLUSTER", data);
    addOptions(commands, "-XX:ArchiveClassesAtExit=" + unfinished());
    succeeds(commands.start()); // Commands that time out have loaded their classes too.
    install("command.jsa", Files.getLastModifiedTime(run));
    succeeds(cluster);
    return true;
  }

  private void makeCache(String role, Path run, FileTime began)
      throws IOException, InterruptedException {
    Optional<Path> recording;
    try (Stream<Path> files = Files.list(run)) {
      // The largest recording is that of a node that has both led and followed.
      recording =
          files
              .filter(file -> file.getFileName().toString().startsWith(role + "."))
              .max(Comparator.comparingLong(file -> file.toFile().length()));
    }
    if (recording.isEmpty()) {
      return;
    }
    ProcessBuilder create =
        role.equals("single") ? flotilla(run, "up", "--single") : flotilla(run, role);
    create.environment().put("FLOTILLA_START_CACHE", "none");
    addOptions(
        create,
        "-XX:AOTMode=create -XX:AOTConfiguration=%s -XX:AOTCache=%s"
            .formatted(recording.get(), unfinished()));
    if (succeeds(create.start())) {
      install(role + ".aot", began); // Jars that changed during the training are newer.
    }
    Files.deleteIfExists(unfinished());
  }

  /** Puts a cache in its place, where servers that run as another user can read it. */
  private void install(String name, FileTime time) throws IOException {
    if (unfinished().toFile().length() > 0) {
      Files.setLastModifiedTime(unfinished(), time);
      Files.setPosixFilePermissions(unfinished(), PosixFilePermissions.fromString("rw-r--r--"));
      Files.move(unfinished(), caches.resolve(name), ATOMIC_MOVE);
    }
  }

  private Path unfinished() {
    return caches.resolve(ProcessHandle.current().pid() + ".next");
  }

  private ProcessBuilder flotilla(Path run, String... arguments) {
    List<String> command = new ArrayList<>(List.of(script));
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        StartScript.processBuilder(command)
            .redirectInput(new File("/dev/null"))
            .redirectOutput(ProcessBuilder.Redirect.appendTo(run.resolve("out").toFile()));
    // The user's variables may name the addresses, files and targets of a real cluster.
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.matches("FLOTILLA_(?!(JAVA_OPTS|PREPARED)$).*"));
    builder.environment().put("FLOTILLA_START_CACHE", "off");
    builder.environment().put("FLOTILLA_MEMORY", "1GiB");
    return builder;
  }

  private static void addOptions(ProcessBuilder builder, String options) {
    builder.environment().merge("FLOTILLA_JAVA_OPTS", options, (given, ours) -> given + " " + ours);
  }

  private static boolean isReady(Path run) {
    return Files.exists(run.resolve(AotTrainingRun.READY_FILE));
  }

  private static boolean succeeds(Process process) throws InterruptedException {
    if (process.waitFor(PROCESS_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      return process.exitValue() == 0;
    }
    kill(process.toHandle());
    return false;
  }

  /** The data is temporary, so it needs no clean shutdown. */
  private static void kill(ProcessHandle process) {
    Stream.concat(Stream.of(process), process.descendants())
        .toList()
        .forEach(ProcessHandle::destroyForcibly);
  }

  private void cleanUp() {
    ProcessHandle.current().children().forEach(StartCaches::kill);
    FileSystemUtils.deleteRecursively(work.toFile());
    FileSystemUtils.deleteRecursively(unfinished().toFile());
  }
}
