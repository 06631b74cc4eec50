package dev.flotilla.bench.large;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.compare.server.BenchEnvironment;
import dev.flotilla.bench.compare.server.Machine;
import dev.flotilla.bench.compare.server.Processes;
import dev.flotilla.bench.report.LargePage;
import dev.flotilla.bench.report.LargeResult;
import dev.flotilla.bench.report.ResultFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.LocalDate;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The program that {@code bench/large/run} starts after the build. */
@Command(
    name = "bench/large/run",
    description = {
      "Loads one group, kills and restarts it, reads it back and copies it to a new member: first with a tenth of the keys, then with all.",
      "Exit code 1 if a key is wrong, a process ends or exceeds its memory, or a phase needs more than ten times the processor time for ten times the keys.",
      "A run of at least 10 million keys on three replicas is stored in docs/benchmarks."
    },
    abbreviateSynopsis = true,
    showDefaultValues = true,
    sortOptions = false)
public final class LargeMain implements Callable<Integer> {
  private static final int STORED_KEYS = 10_000_000;
  private static final int STORED_REPLICAS = 3;
  private static final Pattern SIZE = Pattern.compile("([0-9]{1,6})([MG])iB");

  @Option(names = "--root", hidden = true, required = true)
  private Path root = Path.of("");

  @Option(names = "--work", hidden = true, required = true)
  private Path work = Path.of("");

  @Option(names = "--keys", description = "From 1,000 to a billion.")
  private int keys = STORED_KEYS;

  @Option(names = "--value-bytes", description = "At most 4,096.")
  private int valueBytes = 100;

  @Option(names = "--replicas", description = "From 1 to 5, without the new member.")
  private int replicas = STORED_REPLICAS;

  @Option(names = "--memory", description = "The setting of each node and of the balancer.")
  private String memory = "1GiB";

  @Option(
      names = "--hard-cap",
      description = "Runs each process in a control group with that limit and no swap. Needs root.")
  private boolean hardCap;

  @Option(names = "--base-port", description = "The first of 16 loopback ports.")
  private int basePort = 26_080;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Shows this help.")
  private boolean help;

  @Spec private CommandSpec spec = CommandSpec.create();

  /** A run that the user has ended says nothing about Flotilla, and is not stored. */
  private volatile boolean interrupted;

  /** Ends the process: 0 all holds, 1 failed, 2 usage. */
  public static void main(String[] arguments) {
    CommandLine command = new CommandLine(new LargeMain());
    command.setExecutionExceptionHandler((e, line, _) -> {
      line.getErr().println("error: " + e.getMessage());
      return ExitCode.SOFTWARE;
    });
    System.exit(command.execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    LargeResult result = run(setup());
    spec.commandLine().getOut().println("\n" + LargePage.section(result));
    if (keys >= STORED_KEYS && replicas == STORED_REPLICAS && !interrupted) {
      ResultFiles files = new ResultFiles(root);
      files.store(result);
      files.render();
    }
    return result.violations().isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  private LargeResult.Setup setup() throws IOException, InterruptedException {
    Matcher size = SIZE.matcher(memory);
    require(size.matches(), "--memory: expected a size such as 512MiB or 2GiB");
    int memoryMib = Integer.parseInt(size.group(1)) * (size.group(2).equals("G") ? 1_024 : 1);
    require(memoryMib >= 512, "--memory: at least 512MiB");
    require(keys >= 1_000 && keys <= 1_000_000_000, "--keys: from 1,000 to a billion");
    require(valueBytes >= 1 && valueBytes <= 4_096, "--value-bytes: from 1 to 4,096");
    require(replicas >= 1 && replicas <= 5, "--replicas: from 1 to 5");
    return new LargeResult.Setup(
        Machine.commit(root),
        LocalDate.now(Clock.systemUTC()).toString(),
        Machine.hardware(),
        keys,
        valueBytes,
        new BulkKeys(valueBytes).bytes(keys),
        replicas,
        memoryMib,
        hardCap);
  }

  private void require(boolean condition, String message) {
    if (!condition) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }

  private LargeResult run(LargeResult.Setup setup) throws IOException, InterruptedException {
    PrintWriter log = spec.commandLine().getErr();
    ControlGroups caps = hardCap ? new ControlGroups((long) setup.memoryMib() << 20) : null;
    Processes processes =
        new Processes(Files.createDirectory(work.resolve("cluster")), work.resolve("pids"));
    Runtime.getRuntime()
        .addShutdownHook(Thread.ofPlatform().unstarted(() -> end(processes, caps, log)));
    MeteredCluster cluster =
        new MeteredCluster(
            new BenchEnvironment(root, basePort), processes, replicas, setup.memoryMib(), caps);
    LargeRun run = new LargeRun(cluster, setup, log);
    try {
      run.run();
      return new LargeResult(setup, run.steps(), "");
    } catch (IOException | RuntimeException e) {
      log.println(processes.tails() + "error: " + e);
      log.flush();
      return new LargeResult(setup, run.steps(), cause(cluster, e));
    }
  }

  /** A process that has ended explains whatever failed after it. */
  private static String cause(MeteredCluster cluster, Exception failure) {
    try {
      cluster.checkAlive();
      return String.valueOf(failure.getMessage()).lines().findFirst().orElse("failed");
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
  }

  private void end(Processes processes, @Nullable ControlGroups caps, PrintWriter log) {
    interrupted = true;
    processes.kill();
    try {
      if (caps != null) {
        caps.close();
      }
    } catch (IOException e) {
      log.println("warning: a control group is left: " + e.getMessage());
      log.flush();
    }
  }
}
