package dev.flotilla.launcher.data;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.control.balancers.BalancerSummary;
import dev.flotilla.launcher.connect.ClientOptions;
import dev.flotilla.launcher.connect.CopyWarnings;
import dev.flotilla.launcher.connect.ExchangeConnection;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.migration.CopyOptions;
import dev.flotilla.launcher.migration.EtcdImport;
import dev.flotilla.launcher.migration.FlotillaRedisPort;
import dev.flotilla.launcher.migration.RedisImport;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.json.Json;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.cluster.StoreConnection;
import dev.flotilla.transfer.cluster.StoreTarget;
import dev.flotilla.transfer.file.InputFile;
import dev.flotilla.transfer.file.ScratchFiles;
import dev.flotilla.transfer.jsonl.JsonSource;
import dev.flotilla.transfer.jsonl.RepeatedKeys;
import dev.flotilla.transfer.live.DirectReads;
import dev.flotilla.transfer.live.DirectWrites;
import dev.flotilla.transfer.rdb.AppendOnlyFiles;
import dev.flotilla.transfer.rdb.RdbSource;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code flotilla import}, which loads an export or an RDB file, or replicates keys from
 * a running etcd or Redis.
 */
@Command(
    name = "import",
    description = {
      "Imports an export or an RDB file, or copies keys from etcd or Redis.",
      "",
      "A key that this cluster has with another value is kept and reported, unless --overwrite is",
      "given. Exit code 0 means that every key has arrived or was equal. Repeating an import is safe.",
      "",
      "From an export: restores each key's value, revision and remaining TTL, and skips expired",
      "keys. A bad line or an incomplete export is refused before anything is written.",
      "The lines of flotilla scan --values -o json are also accepted.",
      "Redis collections keep their type, elements and expiry. The input may be gzipped.",
      "",
      "From an RDB file of Redis or Valkey: verifies its checksum, imports its keys and functions, and",
      "reports each one that it cannot import. Exit code 1 if there are any.",
      "",
      "With --etcd: copies all keys, then replicates changes while clients migrate. Ctrl-C",
      "copies the last changes and exits. Leases, versions and the order of writes are kept.",
      "Exit code 1 if the stores then differ. This cluster's revision is raised above the source's, and its history is compacted.",
      "",
      "With --redis: copies all keys with their expiry, then recopies the keys that keyspace",
      "notifications report, and compares both sides. When prompted, stop the writers and press Ctrl-C:",
      "it compares the latest changes, and reports each key that it could not copy. Exit code 1 if",
      "there are any. It only reads the source.",
      "For a Redis Cluster, give any node; all masters are discovered."
    },
    footer = {
      "  flotilla import all.jsonl",
      "  flotilla import users.jsonl.gz --if-absent",
      "  flotilla import dump.rdb",
      "  flotilla import --etcd http://10.0.0.5:2379",
      "  flotilla import --etcd http://10.0.0.5:2379 --prefix config/ --once",
      "  flotilla import --redis redis://10.0.0.5:6379",
      "  flotilla import --redis rediss://ann@10.0.0.5/2 --redis-password-file secret --once"
    })
public final class ImportCommand implements Callable<Integer> {
  @Mixin private ClientOptions options = new ClientOptions();

  @Parameters(
      paramLabel = "FILE",
      arity = "0..1",
      description = "An export or an RDB file. Reads standard input if omitted or -.")
  private @Nullable Path file;

  @Option(
      names = "--if-absent",
      description =
          "Accepts that existing keys keep their values: they are reported, but are no failure.")
  private boolean ifAbsent;

  @Option(
      names = "--partial",
      description =
          "Writes without checking the input first, and accepts an incomplete export, empty input, or the base file of an AOF directory.")
  private boolean partial;

  @Option(
      names = "--skip-quota-check",
      description = "Accepts that a quota may evict the keys, for a user who may not read quotas.")
  private boolean skipsQuotaCheck;

  @Mixin private CopyOptions copy = new CopyOptions();

  @Mixin private RedisImport redis = new RedisImport();

  @ArgGroup(exclusive = false, heading = "%nCopying from etcd:%n")
  private @Nullable EtcdImport etcd;

  private final Terminal terminal;

  public ImportCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (redis.isAnySet()) {
      return copyRedis();
    }
    if (etcd == null && copy.isAnySet()) {
      throw CommandFailure.usage("--to, --prefix, --once and --prune need --etcd or --redis.", "");
    }
    if (ifAbsent && copy.overwrite()) {
      throw CommandFailure.usage("--if-absent and --overwrite contradict each other.", "");
    }
    return etcd == null ? importFile() : copyEtcd(etcd);
  }

  private int importFile() throws IOException, InterruptedException {
    try (FlotillaClient client = options.connect();
        ExchangeConnection exchange = options.exchange();
        InputFile input = InputFile.open(file, ValueInput::standardInput, !partial);
        LineWarnings warnings = LineWarnings.onStandardError(terminal, options)) {
      terminal.setInterruptNotice("Some keys may be written. The same command may run again.");
      boolean isRdb = input.isRdb();
      CopyReport report =
          new CopyReport(
              "not imported",
              line ->
                  terminal.printErr(
                      options.json() && !isRdb ? Json.text(Json.object("warning", line)) : line));
      if (ifAbsent) {
        report.accept(CopyOutcome.KEPT);
      }
      // If the input can be read twice, check() rejects a damaged file before anything is written.
      KeySource source;
      if (isRdb) {
        if (file != null) {
          AppendOnlyFiles.warnIfNewerThan(file).ifPresent(report::printNotice);
        }
        RdbSource.check(input, options.progress(terminal, "checked"));
        source = new RdbSource(input, partial, System::currentTimeMillis, report);
      } else {
        RepeatedKeys repeated =
            partial
                ? null
                : JsonSource.check(
                    input, System::currentTimeMillis, options.progress(terminal, "checked"));
        JsonSource lines =
            new JsonSource(input, partial, System::currentTimeMillis, report, warnings::add);
        if (repeated != null && !ifAbsent && !copy.overwrite()) {
          lines.skipSuperseded(repeated);
        }
        source = lines;
      }
      StoreTarget target = storeTarget(options.bulkConnection(client), !copy.overwrite(), report);
      Copier.copy(
          source,
          skipsQuotaCheck
              ? target
              : new CopyWarnings(options.client()).withQuotaCheck(target, report),
          options.progress(terminal, "imported"));
      options.print(terminal, report.document("notImported"), report.summary("written"));
      if (report.total(CopyOutcome.KEPT) > 0 && !ifAbsent) {
        report.printNotice(
            "Add --overwrite to replace the kept keys, or --if-absent to keep them.");
      }
      return report.isComplete() ? ExitCode.DONE : ExitCode.FAILED;
    }
  }

  private int copyEtcd(EtcdImport from) throws InterruptedException {
    if (file != null || ifAbsent || partial) {
      throw CommandFailure.usage("--etcd takes no file, --if-absent or --partial.", "");
    }
    String explicitUrl = copy.to();
    URI to = ClusterOption.parseUrl(explicitUrl == null ? defaultEtcdUrl() : explicitUrl);
    SslContext tls = "https".equals(to.getScheme()) ? options.grpcContext() : null;
    return from.run(
        copy, new EtcdImport.Target(to, tls, options.token()), terminal, options.json());
  }

  private int copyRedis() throws InterruptedException {
    if (!redis.hasSource()) {
      throw CommandFailure.usage("The options for a Redis need --redis.", "");
    }
    if (file != null || ifAbsent || partial || etcd != null) {
      throw CommandFailure.usage("--redis takes no file, --if-absent, --partial or --etcd.", "");
    }
    String explicitUrl = copy.to();
    FlotillaRedisPort target =
        new FlotillaRedisPort(
            explicitUrl == null ? RedisPortUrl.of(options, "--to") : explicitUrl,
            options::sslContext,
            options.token());
    try (ExchangeConnection exchange = options.exchange()) {
      // Direct reads and writes use this cluster's native protocol, which is faster than its Redis
      // API. Use them only without --to, because that option may name another cluster's port.
      if (explicitUrl == null) {
        if (!skipsQuotaCheck) {
          CopyWarnings warnings = new CopyWarnings(options.client());
          warnings.redisQuotaWarnings().forEach(terminal::printErr);
          redis.checkClusterWith(warnings::reportUnknownQuotas);
        }
        redis.useDirectAccess(
            new DirectWrites(report -> storeTarget(exchange, /* keepsExisting= */ false, report)),
            new DirectReads(exchange));
      }
      return redis.run(copy, target, terminal, options.json(), StopSignals::install);
    }
  }

  private static StoreTarget storeTarget(
      StoreConnection cluster, boolean keepsExisting, CopyReport report) {
    return new StoreTarget(
        cluster,
        keepsExisting,
        new SplittableRandom(new SecureRandom().nextLong()),
        ScratchFiles.ofSystem(),
        report);
  }

  private String defaultEtcdUrl() {
    if (options.cluster().balancer().isPresent()) {
      throw CommandFailure.usage(
          "A balancer's URL does not tell its etcd port.", "Add --to http://HOST:PORT.");
    }
    ClusterConfig config = options.cluster().config();
    String etcdAddress = options.addressOf(BalancerSummary::etcd).orElse(null);
    if (etcdAddress == null) {
      throw CommandFailure.failed("This cluster has no port for etcd's clients.", "");
    }
    return config.scheme() + etcdAddress;
  }
}
