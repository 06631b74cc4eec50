package dev.flotilla.launcher.topology;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.text.Sizes;
import dev.flotilla.control.operations.LimitsReport;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.TopologyApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.terminal.Terminal;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code flotilla limits}, which shows and raises the maximum value size. */
@Command(
    name = "limits",
    description = "Shows the maximum value size.",
    commandListHeading = "%nTo change that:%n",
    footer = "  flotilla limits raise    gives an upgraded cluster the limit of a new one")
public final class LimitsCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_MILLIS = 200;

  @Mixin private ClientOptions options = new ClientOptions();

  private final Terminal terminal;
  private final Poller poller;

  public LimitsCommand(Terminal terminal) {
    this(terminal, Poller.SYSTEM);
  }

  LimitsCommand(Terminal terminal, Poller poller) {
    this.terminal = terminal;
    this.poller = poller;
  }

  @Override
  public Integer call() {
    LimitsReport report = new TopologyApi(options.client()).limits();
    String text = "A value may have " + Sizes.format(report.valueBytes()) + ".";
    if (report.wantedValueBytes() > report.valueBytes()) {
      text += " The groups are being raised to " + Sizes.format(report.wantedValueBytes()) + ".";
    } else if (report.valueBytes() < ValueLimits.MAX_BYTES) {
      text += " To allow " + Sizes.format(ValueLimits.MAX_BYTES) + ": flotilla limits raise";
    }
    options.print(terminal, report, text);
    warnIfFileLimitIsLower(report);
    return ExitCode.DONE;
  }

  @Command(
      name = "raise",
      description = {
        "Raises the maximum value size in all groups and balancers, without a restart.",
        "It cannot be lowered again, but limits.value-bytes in the cluster file can refuse larger values."
      })
  int raise(
      @Mixin ClientOptions options,
      @Option(
              names = "--value-bytes",
              paramLabel = "SIZE",
              defaultValue = "4MiB",
              converter = OptionConverters.Size.class,
              description = "The new limit. The default and maximum is 4MiB.")
          long bytes)
      throws InterruptedException {
    TopologyApi api = new TopologyApi(options.client());
    LimitsReport accepted = api.raiseValueLimit(bytes);
    LimitsReport current =
        poller.poll(api::limits, report -> report.valueBytes() >= bytes, TIMEOUT, POLL_MILLIS);
    if (current.valueBytes() < bytes) {
      throw CommandFailure.noQuorum(
          "The new limit is ordered, but some group has not taken it yet.",
          "See flotilla status. The limit rises by itself once every group takes writes.");
    }
    LimitsReport result =
        new LimitsReport(
            accepted.summary(),
            /* dryRun= */ false,
            accepted.changed(),
            current.valueBytes(),
            current.wantedValueBytes(),
            current.fileValueBytes());
    options.print(terminal, result, result.summary());
    warnIfFileLimitIsLower(result);
    return ExitCode.DONE;
  }

  /** Warns if the responding balancer's file sets a lower limit than the cluster-wide one. */
  private void warnIfFileLimitIsLower(LimitsReport report) {
    Integer fileLimit = report.fileValueBytes();
    if (fileLimit != null && fileLimit < report.valueBytes()) {
      terminal.printErr(
          ("warning: this balancer takes only %s, because of limits.value-bytes. To allow more,"
                  + " remove that setting, and restart the nodes and balancers.")
              .formatted(Sizes.format(fileLimit)));
    }
  }
}
