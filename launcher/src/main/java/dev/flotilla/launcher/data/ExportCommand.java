package dev.flotilla.launcher.data;

import com.google.protobuf.ByteString;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.request.RawClient;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.CopyWarnings;
import dev.flotilla.launcher.connect.DatabaseHint;
import dev.flotilla.launcher.connect.ExchangeConnection;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.migration.FlotillaRedisPort;
import dev.flotilla.launcher.migration.RedisExport;
import dev.flotilla.launcher.options.ExportFormat;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.cluster.StoreConnection;
import dev.flotilla.transfer.cluster.StoreSource;
import dev.flotilla.transfer.file.ScratchFiles;
import dev.flotilla.transfer.jsonl.JsonTarget;
import dev.flotilla.transfer.live.DirectReads;
import dev.flotilla.transfer.live.FlotillaChanges;
import dev.flotilla.transfer.rdb.RdbTarget;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla export}, which writes keys as JSON Lines or as an RDB file, or
 * replicates them to a Redis server. The separate keyspace of the etcd API is not exported.
 */
@Command(
    name = "export",
    description = {
      "Prints the sharded keys as JSON lines or as an RDB file, or copies them into Redis.",
      "",
      "JSON lines have values, revisions and expiry times. flotilla import reads them, into this",
      "cluster or any other. A Redis collection has a line for every 1,000 elements. The last line",
      "has the number of keys, so that flotilla import can tell whether it has all of them.",
      "",
      "An RDB file has the keys and functions of the Redis port. The format rdb is for current",
      "Redis, rdb7 for Redis 7.0, and valkey for Valkey 9. Valkey also loads rdb if no hash field expires.",
      "",
      "A file has the keys of one instant, and is complete only if the exit code is 0. It never has",
      "the etcd keyspace, so an export without a PREFIX exits with code 1 if that has keys.",
      "",
      "With --redis: copies the keys of the Redis port with their expiry, then recopies keys that",
      "change, and compares both sides. When prompted, stop the writers and press Ctrl-C: it compares",
      "the latest changes, and reports each key that it could not copy. Exit code 1 if there are any.",
      "The cluster's other keys count too, unless you give the PREFIX redis/, --prefix or a database."
    },
    footer = {
      "  flotilla export > all.jsonl",
      "  flotilla export user/ | gzip > users.jsonl.gz",
      "  flotilla export | flotilla import --cluster http://other:8080",
      "  flotilla export --format rdb > dump.rdb",
      "  flotilla export redis/ --redis redis://10.0.0.5:6379"
    })
public final class ExportCommand implements Callable<Integer> {
  @Mixin private ClientOptions options = new ClientOptions();

  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "The key prefix. Default: all keys.")
  private String prefix = "";

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "jsonl, rdb, rdb7 or valkey. Default: jsonl.")
  private @Nullable ExportFormat format;

  @Option(
      names = "--without-etcd",
      description = "Accepts that the keys of etcd's clients stay behind.")
  private boolean withoutEtcd;

  @Mixin private RedisExport redis = new RedisExport();

  private final Terminal terminal;

  public ExportCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (redis.isAnySet()) {
      return copyToRedis();
    }
    if (isRdb() && terminal.isInteractive()) {
      throw CommandFailure.usage("An RDB file is not text.", "Add > dump.rdb to the command.");
    }
    CopyReport report = new CopyReport("not exported", terminal::printErr);
    CopyWarnings warnings = new CopyWarnings(options.client());
    try (FlotillaClient client = options.connect();
        ExchangeConnection balancer = options.exchange();
        StoreSource source =
            new StoreSource(
                StoreConnection.of(client.withTimeout(options.bulkTimeout()), balancer),
                ByteString.copyFromUtf8(prefix),
                isRdb() ? StoreSource.Mode.FOR_REDIS : StoreSource.Mode.AS_STORED,
                options.bulkTimeout(),
                new KeyCountEstimate(options.client(), prefix),
                report)) {
      terminal.setInterruptNotice("The export is incomplete.");
      Copier.copy(
          source,
          isRdb()
              ? new RdbTarget(
                  terminal.out(),
                  Objects.requireNonNullElse(format, ExportFormat.RDB).dialect(),
                  ScratchFiles.ofSystem(),
                  report)
              : new JsonTarget(terminal.out(), report),
          options.progress(terminal, "exported"));
      missedKeyspaces(client).forEach(name -> warnings.reportKeyspace(name, report));
    }
    if (isRdb()) {
      warnings.omittedFunctionsWarning(prefix).ifPresent(terminal::printErr);
    }
    printSummary(report);
    if (!report.isComplete()) {
      throw CommandFailure.failed(
          "The export is not complete.", "What the file has can still be loaded.");
    }
    return ExitCode.DONE;
  }

  /** Returns the etcd keyspaces that the user has not chosen to leave behind. */
  private List<String> missedKeyspaces(FlotillaClient client) {
    return RawClient.of(client).layout().groups().stream()
        .filter(group -> group.kind() == GroupKind.MVCC && !group.isMeta())
        .filter(_ -> prefix.isEmpty() && !withoutEtcd)
        .map(group -> group.name())
        .toList();
  }

  private boolean isRdb() {
    return format != null && format != ExportFormat.JSONL;
  }

  private void printSummary(CopyReport report) {
    terminal.printErr(report.summary("exported"));
    if (report.total(CopyOutcome.COPIED) == 0) {
      // Point out likely mistakes: a wildcard, or a Redis key name without its database's prefix.
      PatternHint.print(prefix, terminal, options);
      if (isRdb() && DatabaseHint.lacksRedisPrefix(prefix)) {
        terminal.printErr("note: " + DatabaseHint.TEXT);
      }
    }
  }

  private int copyToRedis() throws InterruptedException {
    if (!redis.hasTarget()) {
      throw CommandFailure.usage("The options for a copy into a Redis need --redis.", "");
    }
    if (format != null || !(prefix.isEmpty() || prefix.equals("redis/"))) {
      throw CommandFailure.usage(
          "--redis takes no --format, and no PREFIX but redis/.",
          "Choose keys with --prefix, and a database with /N at the end of the URL.");
    }
    String explicitUrl = redis.from();
    FlotillaRedisPort port =
        new FlotillaRedisPort(
            explicitUrl == null ? RedisPortUrl.of(options, "--from") : explicitUrl,
            options::sslContext,
            options.token());
    try (ExchangeConnection exchange = options.exchange()) {
      // Direct reads are faster than the Redis API. They are off with --from, which may name the
      // Redis port of a different cluster than the one that the exchange is connected to.
      if (explicitUrl == null) {
        redis.useDirectReads(new DirectReads(exchange));
      }
      if (prefix.isEmpty() && !redis.isFiltered()) {
        redis.checkClusterWith(otherKeysCheck());
      }
      return redis.run(
          port,
          scope -> new FlotillaChanges(exchange::position, exchange::watch, scope),
          terminal,
          options.json(),
          StopSignals::install);
    }
  }

  /** Returns the check for the keys that a Redis cannot hold. */
  private Consumer<CopyReport> otherKeysCheck() {
    CopyWarnings warnings = new CopyWarnings(options.client());
    try (FlotillaClient client = options.connect()) {
      List<String> keyspaces = missedKeyspaces(client);
      return report -> {
        warnings.reportNonRedisKeys(report);
        keyspaces.forEach(name -> warnings.reportKeyspace(name, report));
      };
    }
  }
}
