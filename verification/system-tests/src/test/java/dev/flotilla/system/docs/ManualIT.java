package dev.flotilla.system.docs;

import static dev.flotilla.system.docs.MarkdownPage.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.launcher.cluster.FlotillaProcess;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the manual's commands in bash, a page after the other, against one cluster of {@code
 * flotilla up}. Only ports and tokens are replaced. What they print is kept in {@code
 * target/manual}. {@code -Dflotilla.manual=REGEX} selects pages.
 */
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
final class ManualIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1([: ])(\\d+)");
  private static final Path TRANSCRIPTS = Path.of("target", "manual");

  /** These settings prevent automatic rebalancing, and timeouts on a slow machine. */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "FLOTILLA_PLACEMENT_MIN_UPTIME", "24h",
          "FLOTILLA_PLACEMENT_DEGRADED_AFTER", "24h",
          "FLOTILLA_TIMINGS_REQUEST_TIMEOUT", "2m",
          "FLOTILLA_TIMINGS_ELECTION_TIMEOUT_MIN", "3s",
          "FLOTILLA_TIMINGS_ELECTION_TIMEOUT_MAX", "4s",
          "FLOTILLA_START_CACHE", "off",
          "FLOTILLA_MEMORY", "1GiB");

  @TempDir private static Path directory;

  private static Path work;
  private static Process host;
  private static Map<String, String> addresses;

  @BeforeAll
  static void up() throws IOException {
    assumeTrue(
        Stream.of("curl", "etcdctl", "redis-cli").allMatch(StartScript::isOnPath),
        "the manual's commands need curl, etcdctl and redis-cli");
    work = Files.createDirectory(directory.resolve("work"));
    Files.createFile(work.resolve("pids"));
    Files.createDirectories(TRANSCRIPTS);
    Path output = work.resolve("up.out");
    host =
        process(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Dflotilla.backupPlugins="
                    + ROOT.resolve("tools/backup-plugins/target/flotilla/lib"),
                "-cp",
                ROOT.resolve("launcher/target/flotilla/lib/*")
                    + File.pathSeparator
                    + ROOT.resolve("verification/system-tests/target/test-classes"),
                CommandHost.class.getName(),
                "up",
                "--base-port",
                String.valueOf(FreePorts.base()))
            .redirectOutput(output.toFile())
            .start();
    Awaitility.await()
        .atMost(TIMEOUT)
        .until(() -> !host.isAlive() || Files.readString(output).contains("Try it:"));
    assertThat(output).content().contains("Try it:");
    ProcessFile cluster = ProcessFile.read(directory.resolve("flotilla-data")).orElseThrow();
    addresses =
        Map.of(
            "8080", cluster.balancer().http(),
            "2379", cluster.balancer().etcd(),
            "6379", cluster.balancer().redis(),
            "8081", cluster.nodes().getFirst().http(),
            "7001", cluster.nodes().getFirst().grpc());
    Files.copy(directory.resolve("flotilla-data/flotilla.yaml"), directory.resolve("cluster.yaml"));
  }

  private static ProcessBuilder process(String... command) {
    ProcessBuilder builder =
        StartScript.processBuilder(List.of(command)).directory(directory.toFile());
    Map<String, String> environment = builder.environment();
    environment
        .keySet()
        .removeIf(name -> name.matches("FLOTILLA_(?!PREPARED|JAVA_OPTS).*|ETCDCTL_.*"));
    environment.putAll(SETTINGS);
    environment.put("HOME", directory.toString());
    return builder;
  }

  @AfterAll
  static void down() throws IOException {
    if (host == null) {
      return;
    }
    List<ProcessHandle> started = new ArrayList<>(List.of(host.toHandle()));
    for (String pid : Files.readAllLines(work.resolve("pids"))) {
      ProcessHandle.of(Long.parseLong(pid)).ifPresent(started::add);
    }
    ProcessFile.read(directory.resolve("restored"))
        .flatMap(file -> FlotillaProcess.find(file.launcherPid(), "up"))
        .ifPresent(started::add);
    started.forEach(ProcessHandle::destroyForcibly);
    started.forEach(process -> process.onExit().join());
  }

  @TestFactory
  Stream<DynamicTest> eachPageWorksAsWritten() throws IOException {
    List<ManualNote> notes = ManualNote.all();
    return MarkdownPage.manual().stream()
        .filter(page -> page.name().matches(System.getProperty("flotilla.manual", ".*")))
        .filter(page -> !ManualNote.toRun(page, notes).isEmpty())
        // The reference shows the output of a new cluster, and scaling.md removes a node.
        .sorted(
            Comparator.comparing(page ->
                switch (page.name()) {
                  case "commands.md" -> 0;
                  case "scaling.md" -> 2;
                  default -> 1;
                }))
        .map(page ->
            DynamicTest.dynamicTest(page.name(), () -> run(page.name(), steps(page, notes))));
  }

  /** The page's commands, with what the notes put before and after them. */
  private static List<ManualCommand> steps(MarkdownPage page, List<ManualNote> notes) {
    List<ManualCommand> steps = new ArrayList<>();
    for (ManualCommand command : ManualNote.toRun(page, notes)) {
      assertThat(ManualTest.isLocal(command)).as("%s needs a note", command).isTrue();
      steps.addAll(hooks("before", command, notes));
      steps.add(command);
      steps.addAll(hooks("after", command, notes));
    }
    return steps;
  }

  private static List<ManualCommand> hooks(
      String kind, ManualCommand command, List<ManualNote> notes) {
    return notes.stream()
        .filter(note -> note.kind().equals(kind) && note.isAbout(command))
        .map(note -> new ManualCommand(ManualNote.FILE, note.argument(), ""))
        .toList();
  }

  private static void run(String page, List<ManualCommand> steps) throws Exception {
    Path results = Files.createDirectory(work.resolve(page));
    StringBuilder script =
        new StringBuilder(
            Files.readString(ROOT.resolve(ManualNote.FILE).resolveSibling("prelude.sh")));
    for (int i = 0; i < steps.size(); i++) {
      String text =
          ADDRESS
              .matcher(steps.get(i).text().replace("flotilla_...", "$LAST_TOKEN"))
              .replaceAll(port -> addresses.get(port.group(2)).replace(":", port.group(1)));
      if (text.contains(ManualTest.SECOND_PORT)) {
        text = text.replace(ManualTest.SECOND_PORT, "--base-port " + FreePorts.base());
      }
      script.append(
          "{ %s\n} </dev/null >'%2$s.out' 2>&1\nfinished $? '%2$s'\n"
              .formatted(text, results.resolve("" + i)));
    }
    ProcessBuilder builder =
        process("bash", Files.writeString(results.resolve("page.sh"), script).toString());
    builder
        .environment()
        .putAll(
            Map.of(
                "WORK", work.toString(), "ROOT", ROOT.toString(), "ETCD", addresses.get("2379")));
    Process bash = builder.redirectOutput(results.resolve("bash.out").toFile()).start();
    if (!bash.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      bash.descendants().forEach(ProcessHandle::destroyForcibly);
      bash.destroyForcibly();
    }
    judge(page, steps, results);
  }

  private static void judge(String page, List<ManualCommand> steps, Path results)
      throws IOException {
    List<String> wrong = new ArrayList<>();
    StringBuilder transcript = new StringBuilder();
    for (int i = 0; i < steps.size(); i++) {
      ManualCommand step = steps.get(i);
      Path ended = results.resolve(i + ".code");
      if (!Files.exists(ended)) {
        wrong.add(step + "\ndid not end. " + Files.readString(results.resolve("bash.out")));
        break;
      }
      int code = Integer.parseInt(Files.readString(ended).strip());
      String printed = Files.readString(results.resolve(i + ".out"));
      transcript.append("$ %s\n%s\n".formatted(step.text(), printed.stripTrailing()));
      if (code != step.exitCode() || !step.matchesOutput(printed)) {
        wrong.add("%s\nended with exit code %d, and printed:\n%s".formatted(step, code, printed));
      }
    }
    Files.writeString(TRANSCRIPTS.resolve(page + ".txt"), transcript);
    assertThat(wrong).withFailMessage(() -> String.join("\n", wrong)).isEmpty();
  }
}
