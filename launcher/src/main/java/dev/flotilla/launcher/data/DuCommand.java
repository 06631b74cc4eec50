package dev.flotilla.launcher.data;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.DatabaseHint;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Amounts;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * Implements {@code flotilla du}, which shows storage usage by key prefix. The output and the HTTP
 * API use the word "folder" for a prefix that ends with {@code /} or {@code :}.
 */
@Command(
    name = "du",
    description = {
      "Counts keys and bytes by key prefix, and lists the largest keys.",
      "Keys are grouped by their prefix up to the next / or : (the column FOLDER). Sizes include key",
      "names, values and a collection's internal records, for one replica and before compression.",
      "",
      "It scans every key under PREFIX that you may read, at a lower priority than client requests.",
      "Keys in etcd keyspaces are not counted."
    },
    footer = {
      "  flotilla du                         all keys",
      "  flotilla du redis/0/                Redis's database 0",
      "  flotilla du redis/0/ --depth 2      prefixes such as cache:page:",
      "  flotilla du user/ --largest 50 -o json"
    })
public final class DuCommand implements Callable<Integer> {
  private static final int BAR_WIDTH = 20;

  @Mixin private ClientOptions options = new ClientOptions();

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "Number of key segments after PREFIX to group by, up to 16. Default: 1.")
  private int depth = 1;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "How many of the largest prefixes to list, up to 1000. Default: 20.")
  private int limit = 20;

  @Option(
      names = "--largest",
      paramLabel = "N",
      description = "How many of the largest keys to list, up to 100. Default: 10.")
  private int largest = 10;

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "The key prefix. Default: all keys.")
  private String prefix = "";

  private final Terminal terminal;

  public DuCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    requireInRange("--depth", depth, 1, 16);
    requireInRange("--limit", limit, 1, 1_000);
    requireInRange("--largest", largest, 0, 100);
    String query =
        HttpApi.query(
            "prefix", prefix, "depth", depth, "limit", limit, "largest", largest, "progress", true);
    JsonNode sizes = options.client().getWithProgress("/api/sizes" + query, this::showProgress);
    if (options.json()) {
      terminal.line(Json.text(sizes));
      return ExitCode.DONE;
    }
    formatReport(sizes, terminal).forEach(terminal::line);
    if (sizes.path("restricted").asBoolean(false)) {
      terminal.printErr("note: only the keys that you may read are counted.");
    } else if (keys(sizes) == 0 && !prefix.isEmpty()) {
      // Point out likely mistakes: a wildcard, or a Redis key name without its database's prefix.
      terminal.printErr("note: " + PatternHint.of(prefix).orElse(DatabaseHint.NO_KEY));
    }
    return ExitCode.DONE;
  }

  private static void requireInRange(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw CommandFailure.usage(
          "%s must be %d to %d, found %d".formatted(option, min, max, value), "");
    }
  }

  private void showProgress(JsonNode partial) {
    if (!options.json()) {
      int percent = (int) (100 * partial.path("progress").asDouble(0));
      terminal.progress(
          "Counting: %d %%, %s in %s keys so far"
              .formatted(percent, Amounts.bytes(bytes(partial)), formatCount(keys(partial))));
    }
  }

  /** Formats a response of {@code /api/sizes} as lines of text. */
  static List<String> formatReport(JsonNode sizes, Terminal terminal) {
    Table folders = new Table(">BYTES", ">SHARE", "", ">KEYS", ">WITH TTL", "FOLDER");
    boolean exact = true;
    for (JsonNode folder : sizes.path("folders")) {
      exact &= folder.path("exact").asBoolean(true);
      addRow(folders, folder, bytes(sizes), name(folder, "prefix"));
    }
    if (keys(sizes.path("otherFolders")) > 0) {
      addRow(
          folders,
          sizes.path("otherFolders"),
          bytes(sizes),
          new Table.Cell("(other folders)", terminal::dim));
    }
    if (keys(sizes.path("direct")) > 0) {
      addRow(
          folders,
          sizes.path("direct"),
          bytes(sizes),
          new Table.Cell("(keys in no folder)", terminal::dim));
    }
    addRow(folders, sizes, 0, new Table.Cell("(total)", terminal::bold));
    List<String> lines = new ArrayList<>(folders.lines(terminal::dim));
    if (!exact) {
      lines.add("");
      lines.add(
          "There are too many folders to count each. A + means at least; for an exact sum, name that folder.");
    }
    if (!sizes.path("largest").isEmpty()) {
      Table keys = new Table(">BYTES", "TYPE", "LARGEST KEYS");
      for (JsonNode key : sizes.path("largest")) {
        keys.row(
            Amounts.bytes(bytes(key)),
            OneLine.printable(key.path("type").asString("")),
            name(key, "key"));
      }
      lines.add("");
      lines.addAll(keys.lines(terminal::dim));
    }
    return lines;
  }

  /** Adds a row, with its percentage of {@code totalBytes} unless that is 0. */
  private static void addRow(Table table, JsonNode usage, long totalBytes, Object name) {
    String lowerBoundSuffix = usage.path("exact").asBoolean(true) ? "" : "+";
    double share = totalBytes == 0 ? 0 : (double) bytes(usage) / totalBytes;
    table.row(
        Amounts.bytes(bytes(usage)) + lowerBoundSuffix,
        totalBytes == 0 ? "" : Math.round(100 * share) + " %",
        "#".repeat(Math.clamp(Math.round(BAR_WIDTH * share), 0, BAR_WIDTH)),
        formatCount(keys(usage)) + lowerBoundSuffix,
        formatCount(usage.path("keysWithTtl").asLong(0)) + lowerBoundSuffix,
        name);
  }

  private static String name(JsonNode json, String field) {
    return OneLine.of(json.path(field).asString(null), json.path(field + "Base64").asString(null));
  }

  private static long keys(JsonNode usage) {
    return usage.path("keys").asLong(0);
  }

  private static long bytes(JsonNode usage) {
    return usage.path("bytes").asLong(0);
  }

  private static String formatCount(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }
}
