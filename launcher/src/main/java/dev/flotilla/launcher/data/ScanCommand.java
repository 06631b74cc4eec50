package dev.flotilla.launcher.data;

import dev.flotilla.common.text.OneLine;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.json.Json;
import dev.flotilla.transfer.CopyReport;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Implements {@code flotilla scan}, which lists the keys with a prefix or in a range. */
@Command(
    name = "scan",
    description = {
      "Lists the keys that begin with a prefix, or all, in byte order.",
      "A key that exists throughout is listed once. The list is not a point-in-time snapshot.",
      "",
      "Binary keys and keys with control characters are shown in Base64, after base64:.",
      "A Redis collection shows its type and its bytes as flotilla du counts them, and has no value,",
      "so with --values the exit code is then 1.",
      "With -o json, each key is printed unmodified, one document per line."
    },
    footer = {
      "  flotilla scan                          the first 1000, on a terminal",
      "  flotilla scan user/ --limit 20",
      "  flotilla scan user/ --keys-only        one key per line, for scripts",
      "  flotilla scan log/ --from log/2026-12  from this key on",
      "  flotilla scan user/ --values -o json   with the values",
      "  flotilla scan -o json > keys.jsonl     all keys"
    })
public final class ScanCommand implements Callable<Integer> {
  /** The balancer's maximum page size, and the number of rows formatted as one table. */
  private static final int PAGE_SIZE = 1_000;

  @Mixin private ClientOptions options = new ClientOptions();

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of keys to list. Default: 1000 on a terminal, otherwise all.")
  private @Nullable Long givenLimit;

  @Option(names = "--from", paramLabel = "KEY", description = "The first key to list.")
  private String from = "";

  @Option(names = "--to", paramLabel = "KEY", description = "The end of the range, exclusive.")
  private String to = "";

  @Option(names = "--values", description = "Lists the values too; needs -o json.")
  private boolean values;

  @Option(names = "--keys-only", description = "Only the keys, one per line.")
  private boolean keysOnly;

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "The key prefix. Default: all keys.")
  private String prefix = "";

  private final Terminal terminal;
  private final CopyReport report;
  private final List<JsonNode> rows = new ArrayList<>();
  private boolean headerPrinted;
  private long limit;
  private long printed;

  public ScanCommand(Terminal terminal) {
    this.terminal = terminal;
    // Only --values can leave something out, and it needs -o json.
    this.report =
        new CopyReport(
            "not listed", line -> terminal.printErr(Json.text(Json.object("warning", line))));
  }

  @Override
  public Integer call() {
    long defaultLimit = terminal.isInteractive() ? PAGE_SIZE : Long.MAX_VALUE;
    limit = givenLimit == null ? defaultLimit : givenLimit;
    if (limit < 1) {
      throw CommandFailure.usage("--limit must be 1 or more, found " + limit, "");
    }
    if (values && !options.json()) {
      throw CommandFailure.usage("--values needs -o json", "A value may have many lines.");
    }
    boolean more = printPages(options.client());
    printRows();
    if (more) {
      printTruncationNote();
    } else if (printed == 0) {
      PatternHint.print(prefix, terminal, options);
    }
    return report.isComplete() ? ExitCode.DONE : ExitCode.FAILED;
  }

  /** Prints pages as they arrive. Returns whether more keys follow. */
  private boolean printPages(HttpApi api) {
    String cursor = "";
    while (true) {
      // Request one key more than is printed, because a cursor does not prove that one follows.
      int pageLimit = (int) Math.min(PAGE_SIZE - 1, limit - printed) + 1;
      String query =
          HttpApi.query(
              "prefix", prefix, "start", from, "end", to, "values", values, "limit", pageLimit,
              "cursor", cursor);
      JsonNode page = api.get("/v1/kv" + query);
      if (!page.path("keys").isArray()) {
        throw CommandFailure.failed(
            "The answer is not a list of keys.", "Check the URL of the balancer.");
      }
      for (JsonNode key : page.path("keys")) {
        if (printed == limit) {
          return true;
        }
        if (!values || keysOnly || addValue(api, (ObjectNode) key)) {
          print(key);
          printed++;
        }
      }
      String next = page.path("cursor").asString("");
      if (next.isEmpty() || terminal.out().checkError()) {
        return false; // The list has ended, or standard output is closed.
      }
      if (next.equals(cursor)) {
        throw CommandFailure.failed(
            "The balancer returned the same cursor twice.",
            "This is a fault of the balancer; the keys above are right.");
      }
      cursor = next;
    }
  }

  /** Reads a value that was too large for its page. Returns false if the key is gone by now. */
  private boolean addValue(HttpApi api, ObjectNode key) {
    if (key.has("value") || key.has("value_base64")) {
      return true;
    }
    byte[] name =
        key.has("key_base64")
            ? Base64.getDecoder().decode(key.path("key_base64").asString(""))
            : key.path("key").asString("").getBytes(StandardCharsets.UTF_8);
    HttpApi.Response read =
        key.has("type")
            ? null
            : api.send("GET", "/v1/kv/" + HexFormat.of().withPrefix("%").formatHex(name));
    if (read == null || read.isCollection()) {
      report.omit("the value of " + displayName(key), "only flotilla export can print it");
      return true;
    }
    if (read.isAbsent()) {
      return false;
    }
    byte[] value = read.orFail(displayName(key)).body();
    OneLine.utf8(value)
        .ifPresentOrElse(
            text -> key.put("value", text),
            () -> key.put("value_base64", Base64.getEncoder().encodeToString(value)));
    if (!read.revision().equals(key.path("revision").asString(""))) {
      key.put("revision", read.revision()).put("size", value.length).remove("expires_at_millis");
      if (!read.expiresIn().isEmpty()) {
        key.put(
            "expires_at_millis",
            System.currentTimeMillis() + Long.parseLong(read.expiresIn().replace("ms", "")));
      }
    }
    return true;
  }

  private void print(JsonNode key) {
    if (options.json()) {
      terminal.line(Json.text(document(key)));
    } else if (keysOnly) {
      terminal.line(displayName(key));
    } else {
      rows.add(key);
      if (rows.size() == PAGE_SIZE) {
        printRows();
      }
    }
  }

  private static String displayName(JsonNode key) {
    return OneLine.of(key.path("key").asString(null), key.path("key_base64").asString(null));
  }

  private Map<String, @Nullable Object> document(JsonNode key) {
    Map<String, @Nullable Object> document =
        key.has("key_base64")
            ? Json.object("keyBase64", key.path("key_base64").asString(""))
            : Json.object("key", key.path("key").asString(""));
    if (!keysOnly) {
      document.put("revision", key.path("revision").asLong(0));
      document.put("size", key.path("size").asLong(0));
      if (key.has("type")) {
        document.put("type", key.path("type").asString(""));
      }
      // Unlike "size", "bytes" covers a whole Redis collection, including all its elements.
      if (key.has("bytes")) {
        document.put("bytes", key.path("bytes").asLong(0));
      }
      if (key.path("expires_at_millis").asLong(0) > 0) {
        document.put("expiresAtMillis", key.path("expires_at_millis").asLong(0));
      }
      if (key.has("value_base64")) {
        document.put("valueBase64", key.path("value_base64").asString(""));
      } else if (key.has("value")) {
        document.put("value", key.path("value").asString(""));
      }
    }
    return document;
  }

  /** Prints the buffered rows. Prints the headings once, even without rows. */
  private void printRows() {
    if (keysOnly || options.json() || (headerPrinted && rows.isEmpty())) {
      return;
    }
    Table table = new Table("KEY", ">REVISION", ">SIZE", "EXPIRES");
    for (JsonNode key : rows) {
      long expires = key.path("expires_at_millis").asLong(0);
      table.row(
          displayName(key),
          key.path("revision").asLong(0),
          key.has("type")
              ? (key.path("type").asString("") + " " + key.path("bytes").asString("")).strip()
              : key.path("size").asString("0"),
          expires == 0 ? "" : Instant.ofEpochMilli(expires).toString());
    }
    table.lines(terminal::dim).stream().skip(headerPrinted ? 1 : 0).forEach(terminal::line);
    headerPrinted = true;
    rows.clear();
  }

  private void printTruncationNote() {
    if (options.json()) {
      terminal.printErr(Json.text(Json.object("note", "more keys follow", "limit", limit)));
    } else {
      terminal.printErr(
          "note: these are the first "
              + limit
              + " keys; more follow. A larger --limit lists them, a longer PREFIX leaves some"
              + " out.");
    }
  }
}
