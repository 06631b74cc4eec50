package dev.flotilla.bench.compare.moves;

import dev.flotilla.bench.compare.server.BenchEnvironment;
import dev.flotilla.bench.compare.server.FlotillaStarter;
import dev.flotilla.bench.compare.server.Processes;
import dev.flotilla.slot.Slots;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs {@code bench/compare/run moves}. */
@Command(
    name = "bench/compare/run moves",
    description =
        "Adds a group under load and removes it without, in Flotilla and then in Valkey 9. Exit"
            + " code 1 when a request to Flotilla failed.",
    mixinStandardHelpOptions = true,
    showDefaultValues = true,
    sortOptions = false)
public final class MovesMain implements Callable<Integer> {
  private static final int VALKEY_PORTS = 100;

  @Option(names = "--groups", description = "Groups before one is added.")
  private int groups = 3;

  @Option(names = "--keys", description = "Number of keys.")
  private int keys = 1_000_000;

  @Option(names = "--value-bytes", description = "Length of the values.")
  private int valueBytes = 128;

  @Option(names = "--clients", description = "Concurrent clients.")
  private int clients = 64;

  @Option(names = "--warmup", description = "Seconds of load before anything is measured.")
  private int warmup = 60;

  @Option(names = "--seconds", description = "Of load that is measured before the group is added.")
  private int seconds = 20;

  @Option(names = "--valkey", description = "Valkey's server; an empty name leaves Valkey out.")
  private String valkey = "valkey-server";

  @Option(names = "--base-port", description = "Base for all loopback ports.")
  private int basePort = 28_080;

  @Option(names = "--root", hidden = true, required = true)
  private Path root = Path.of("");

  @Option(names = "--work", hidden = true, required = true)
  private Path work = Path.of("");

  @Spec private CommandSpec spec = CommandSpec.create();

  /** Ends the process: 0 done, 1 failed, 2 usage. */
  public static void main(String[] arguments) {
    CommandLine command = new CommandLine(new MovesMain());
    command.setExecutionExceptionHandler((e, line, _) -> {
      line.getErr().println("error: " + e.getMessage());
      return ExitCode.SOFTWARE;
    });
    System.exit(command.execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (groups < 1
        || groups > 16
        || clients < 1
        || keys < clients
        || valueBytes < 16
        || warmup < 0
        || seconds < 1) {
      throw new ParameterException(
          spec.commandLine(),
          "It needs 1 to 16 groups, a key for each client, values of 16 bytes and a second to measure.");
    }
    List<Integer> before;
    List<Integer> after;
    MoveTrial.Result result;
    try (Processes processes = processes("flotilla")) {
      String balancer =
          new FlotillaStarter(groups)
              .start(new BenchEnvironment(root, basePort), processes)
              .addresses()
              .getFirst();
      try (FlotillaCluster flotilla = new FlotillaCluster(balancer, processes.directory())) {
        result = run(flotilla);
        before = flotilla.before();
        after = flotilla.after();
        report("Flotilla", result, before, after);
        print("  pauses that the driver logged: %s", percentiles(flotilla.pausesMillis(), 1));
      }
    }
    if (!valkey.isEmpty()) {
      try (Processes processes = processes("valkey")) {
        ValkeyCluster cluster = new ValkeyCluster(before, after, basePort + VALKEY_PORTS);
        cluster.start(valkey, processes);
        report("Valkey", run(cluster), before, after);
      }
    }
    return result.before().errors.sum() + result.during().errors.sum() == 0 ? 0 : ExitCode.SOFTWARE;
  }

  private Processes processes(String name) throws IOException {
    return new Processes(Files.createDirectory(work.resolve(name)), work.resolve("pids"));
  }

  private MoveTrial.Result run(GrowingCluster cluster) throws IOException, InterruptedException {
    return new MoveTrial(cluster, keys, valueBytes, clients)
        .run(Duration.ofSeconds(warmup), Duration.ofSeconds(seconds));
  }

  private void report(
      String system, MoveTrial.Result result, List<Integer> before, List<Integer> after) {
    IntPredicate moved = slot -> !before.get(slot).equals(after.get(slot));
    int[] movedKeys =
        IntStream.range(0, keys).filter(key -> moved.test(MoveTrial.slotOf(key))).toArray();
    long bytes =
        IntStream.of(movedKeys).mapToLong(key -> MoveTrial.key(key).length() + valueBytes).sum();
    print(
        "%s: %d slots with %d keys (%.1f MB) move",
        system,
        IntStream.range(0, Slots.COUNT).filter(moved).count(),
        movedKeys.length,
        bytes / 1e6);
    report("before", result.before(), moved);
    report("during", result.during(), moved);
    print(
        "  throughput during / before: %.2f",
        result.during().perSecond() / result.before().perSecond());
    double idle = result.shrinkSeconds();
    print(
        "  back without load: %.2f s, %.0f keys/s, %.1f MB/s",
        idle, movedKeys.length / idle, bytes / 1e6 / idle);
  }

  private void report(String name, MoveTrial.Period period, IntPredicate moved) {
    print(
        "  %s: %.1f s, %.0f requests/s, p99 %.1f ms, %d errors %s",
        name,
        period.seconds,
        period.perSecond(),
        period.micros.getValueAtPercentile(99) / 1e3,
        period.errors.sum(),
        period.firstError.get());
    List<Long> longest =
        IntStream.range(0, Slots.COUNT)
            .filter(moved)
            .mapToObj(period.longestMicrosBySlot::get)
            .filter(micros -> micros > 0)
            .sorted()
            .toList();
    print("    longest request of each slot that moves: %s", percentiles(longest, 1e3));
  }

  private static String percentiles(List<Long> sorted, double perMilli) {
    return sorted.isEmpty()
        ? "none"
        : String.format(
            Locale.ROOT,
            "median %.0f ms, p99 %.0f ms, max %.0f ms of %d",
            sorted.get(sorted.size() / 2) / perMilli,
            sorted.get(Math.ceilDiv(sorted.size() * 99, 100) - 1) / perMilli,
            sorted.getLast() / perMilli,
            sorted.size());
  }

  @SuppressWarnings("AnnotateFormatMethod") // its annotation is not a dependency
  private void print(String format, Object... arguments) {
    spec.commandLine()
        .getOut()
        .println(String.format(Locale.ROOT, format, arguments).stripTrailing());
  }
}
