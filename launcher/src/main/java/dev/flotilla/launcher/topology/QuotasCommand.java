package dev.flotilla.launcher.topology;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.control.quota.QuotaReport;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.DatabaseHint;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.connect.TopologyApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.options.OptionConverters;
import dev.flotilla.launcher.status.QuotaTable;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Implements {@code flotilla quota}, which lists, sets and removes storage quotas. */
@Command(
    name = "quota",
    description = {
      "Shows each quota with its usage, rejected writes and evicted keys.",
      "A quota limits the bytes under a prefix, as flotilla du counts them."
    },
    commandListHeading = "%nTo change them:%n",
    footer = {
      "  flotilla quota set redis/1/ --bytes 2GiB --evict    a cache",
      "  flotilla quota set redis/0/acme: --bytes 10GiB      a tenant",
      "  flotilla quota remove redis/1/"
    })
public final class QuotasCommand implements Callable<Integer> {
  @Mixin private ClientOptions options = new ClientOptions();

  private final Terminal terminal;
  private final InputStream input;

  public QuotasCommand(Terminal terminal) {
    this(terminal, System.in);
  }

  QuotasCommand(Terminal terminal, InputStream input) {
    this.terminal = terminal;
    this.input = input;
  }

  @Override
  public Integer call() {
    QuotaReport report = new TopologyApi(options.client()).quotas();
    List<String> lines = new ArrayList<>();
    if (!report.quotas().isEmpty()) {
      lines.add(QuotaTable.text(report.quotas(), terminal));
    }
    if (!report.summary().isEmpty()) {
      lines.add(report.summary());
    }
    if (lines.isEmpty()) {
      lines.add("There is no quota. To set one: flotilla quota set PREFIX --bytes SIZE");
    }
    options.print(terminal, report, lines.toArray(String[]::new));
    return ExitCode.DONE;
  }

  @Command(
      name = "set",
      description = {
        "Adds a quota, or changes the one with this prefix.",
        "Over the quota, writes that add bytes are refused. If the change would evict keys immediately,",
        "the command shows how much, and asks for confirmation."
      })
  int set(
      @Mixin ClientOptions options,
      @Option(
              names = "--bytes",
              paramLabel = "SIZE",
              required = true,
              converter = OptionConverters.Size.class,
              description = "The limit for all groups together, as in 2GiB.")
          long bytes,
      @Option(
              names = "--evict",
              description = "Evicts the least recently used keys instead of refusing writes.")
          boolean evictAll,
      @Option(
              names = "--evict-volatile",
              description =
                  "Like --evict, but evicts only keys that have a TTL. Refuses writes if keys without a TTL fill the quota.")
          boolean onlyVolatile,
      @Option(names = "--yes", description = "Evicts without asking for confirmation.") boolean yes,
      @Parameters(
              paramLabel = "PREFIX",
              description = "The key prefix, as in redis/1/ for Redis's database 1.")
          String prefix)
      throws IOException {
    if (evictAll && onlyVolatile) {
      throw CommandFailure.usage(
          "--evict and --evict-volatile exclude each other.",
          "To keep the keys without a TTL, use only --evict-volatile.");
    }
    boolean evict = evictAll || onlyVolatile;
    if (evict && prefix.isEmpty()) {
      throw CommandFailure.usage(
          "The prefix is empty, so any key could be evicted.", "Name the prefix of the cache.");
    }
    if (prefix.endsWith("*")) {
      throw CommandFailure.usage(
          "A prefix is no pattern, so this quota would limit nothing.", "Leave out the *.");
    }
    HttpApi http = options.client();
    TopologyApi api = new TopologyApi(http);
    if (evict && !yes) {
      long used =
          usedBytes(
              http,
              api.setQuota(prefix, bytes, /* evict= */ true, onlyVolatile, /* dryRun= */ true),
              prefix);
      if (used > bytes) {
        // The estimate assumes that eviction reduces the usage to 90% of the limit.
        confirm(options, prefix, used, used - (bytes - bytes / 10), onlyVolatile);
      }
    }
    QuotaReport report = api.setQuota(prefix, bytes, evict, onlyVolatile, /* dryRun= */ false);
    options.print(terminal, report, OneLine.printable(report.summary()));
    if (!options.json()) {
      // The user may have omitted the prefix redis/N/, under which Redis keys are stored.
      DatabaseHint.ofPrefix(http, prefix).ifPresent(hint -> terminal.printErr("note: " + hint));
    }
    return ExitCode.DONE;
  }

  /**
   * Returns the bytes stored under the prefix. Uses an existing quota's count if the count is
   * complete and no group is unresponsive ("silent"), and scans the keys otherwise.
   */
  private long usedBytes(HttpApi http, QuotaReport dryRunReport, String prefix) {
    for (QuotaStatus quota : dryRunReport.quotas()) {
      if (quota.prefix().equals(prefix) && !quota.counting() && quota.silentGroups().isEmpty()) {
        return quota.usedBytes();
      }
    }
    terminal.progress("Counting the keys");
    String query = HttpApi.query("prefix", prefix, "largest", 0, "progress", true);
    JsonNode sizes = http.getWithProgress("/api/sizes" + query, _ -> {});
    if (sizes.path("restricted").asBoolean(false)) {
      throw CommandFailure.failed(
          "You may not read all keys under this prefix, so it is unknown how much would be evicted.",
          "Nothing was changed. To set the quota anyway, add --yes.");
    }
    return sizes.path("bytes").asLong();
  }

  private void confirm(
      ClientOptions options, String prefix, long usedBytes, long evictedBytes, boolean onlyVolatile)
      throws IOException {
    String effect =
        "The keys under '%s' have %s, so this quota would delete %s %s of them at once."
            .formatted(
                prefix,
                Amounts.bytes(usedBytes),
                onlyVolatile ? "up to" : "about",
                Amounts.bytes(evictedBytes));
    if (!terminal.isInteractive() || options.json()) {
      throw CommandFailure.failed(effect, "Nothing was changed. To go on, add --yes.");
    }
    terminal.line(effect);
    terminal.line("Type yes to go on.");
    String answer =
        new BufferedReader(new InputStreamReader(input, StandardCharsets.UTF_8)).readLine();
    if (answer == null || !Set.of("y", "yes").contains(answer.strip().toLowerCase(Locale.ROOT))) {
      throw CommandFailure.failed("Nothing was changed.", "");
    }
  }

  @Command(name = "remove", description = "Removes a quota. Its keys are kept.")
  int remove(
      @Mixin ClientOptions options,
      @Parameters(paramLabel = "PREFIX", description = "The prefix of the quota.") String prefix) {
    QuotaReport report = new TopologyApi(options.client()).removeQuota(prefix);
    options.print(terminal, report, OneLine.printable(report.summary()));
    return ExitCode.DONE;
  }
}
