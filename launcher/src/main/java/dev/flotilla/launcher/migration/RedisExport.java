package dev.flotilla.launcher.migration;

import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.live.ChangeFeed;
import dev.flotilla.transfer.live.CopyTarget;
import dev.flotilla.transfer.live.DirectReads;
import dev.flotilla.transfer.live.FlotillaSource;
import dev.flotilla.transfer.live.RedisMigration;
import dev.flotilla.transfer.live.RedisScope;
import dev.flotilla.transfer.live.RedisShard;
import dev.flotilla.transfer.live.ShardCopy;
import dev.flotilla.transfer.live.SourceState;
import dev.flotilla.transfer.resp.RedisAddress;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisServerException;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import dev.flotilla.transfer.resp.SentinelUrl;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of {@code flotilla export --redis}, and the checks that run before the export writes
 * anything. The options are not a picocli argument group, because a group's error messages would
 * quote the URL with its password.
 */
public final class RedisExport {
  /** An upper bound on the size of any stored value, whatever limit applied to its write. */
  private static final int MAX_VALUE_BYTES = ValueLimits.MAX_REDIS_BYTES;

  @Option(
      names = "--redis",
      paramLabel = "URL",
      description =
          "The destination's URL, as redis://user:password@host:6379, or rediss:// for TLS. For Sentinel, use redis+sentinel://host,host/master. With a trailing /N, only that database is copied.")
  private @Nullable String url;

  @Mixin private RedisConnectionOptions redisOptions = new RedisConnectionOptions();

  @Option(
      names = "--from",
      paramLabel = "URL",
      description = "This cluster's Redis endpoint. Default: taken from --cluster.")
  private @Nullable String from;

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "Copies only the keys whose names in Redis have this prefix. Default: all.")
  private String prefix = "";

  @Option(names = "--once", description = "Copies the current keys, compares them, and exits.")
  private boolean once;

  @Option(
      names = "--overwrite",
      description =
          "Allows a destination that is not empty, and overwrites keys with the same name.")
  private boolean overwrite;

  @Option(
      names = "--prune",
      description = "Also deletes Redis's keys with the prefix that this cluster does not have.")
  private boolean prune;

  @Option(
      names = "--compare-all",
      description = "Compares all keys after the writers stop, and not only the latest changes.")
  private boolean comparesAll;

  private @Nullable DirectReads directReads;
  private Consumer<CopyReport> clusterCheck = _ -> {};

  /** Supplies the check for {@link RedisMigration#checkClusterWith}. */
  public void checkClusterWith(Consumer<CopyReport> check) {
    clusterCheck = check;
  }

  /** Supplies a faster way to read from the cluster that bypasses its Redis port. */
  public void useDirectReads(DirectReads reads) {
    directReads = reads;
  }

  public boolean hasTarget() {
    return url != null;
  }

  public boolean isAnySet() {
    return url != null
        || from != null
        || !prefix.isEmpty()
        || once
        || overwrite
        || prune
        || comparesAll
        || redisOptions.isAnySet();
  }

  /** Returns whether the user has chosen a database or a prefix. */
  public boolean isFiltered() {
    String to = Objects.requireNonNull(url);
    RedisAddress address =
        SentinelUrl.hasSentinelScheme(to)
            ? SentinelUrl.parse("--redis", to).sentinels().getFirst()
            : RedisAddress.parse("--redis", to);
    return !prefix.isEmpty() || address.database() != null;
  }

  /** Returns the URL of {@code --from}, or null if the option is absent. */
  public @Nullable String from() {
    return from;
  }

  /**
   * Runs the export and returns the exit code.
   *
   * @param changes creates the feed of this cluster's changes to the given selection of keys
   * @param signals installs the signal handlers; called once only changes remain to be copied
   * @throws CommandFailure if the copy is rejected or cannot continue
   */
  public int run(
      FlotillaRedisPort port,
      Function<RedisScope, ChangeFeed> changes,
      Terminal terminal,
      boolean json,
      Supplier<StopSignals> signals)
      throws InterruptedException {
    TerminalMigrationHost host = new TerminalMigrationHost(terminal, json, signals);
    try (RedisEndpoint destination = redisOptions.endpoint(Objects.requireNonNull(url));
        RedisEndpoint source = port.endpoint("--from");
        RedisMigration migration =
            new RedisMigration(
                new RedisMigration.Settings(overwrite, prune, once, comparesAll), host)) {
      Integer database = destination.address().database();
      if (database != null && database >= CommandContext.DATABASES) {
        throw CommandFailure.usage(
            "This cluster has the databases 0 to 15.", "Each database keeps its number.");
      }
      source.raiseMaxBulkStringBytes(MAX_VALUE_BYTES);
      FlotillaRedisPort.requireFlotilla(source, "--from");
      for (RedisShard shard :
          RedisShard.discover(destination, destination.info(), "Give it all its slots first.")) {
        RedisScope scope = new RedisScope(database, prefix, shard.slots());
        // Each Redis master gets a separate copy. ShardCopy expects the source's INFO reply, to
        // detect a Redis server whose data is stale or incomplete. The source here is a balancer,
        // which always serves all current keys, so a placeholder suffices.
        migration.add(
            new ShardCopy(
                    new FlotillaSource(source, scope),
                    FlotillaSource.PLACEHOLDER_INFO,
                    checkDestination(shard.server()),
                    host)
                .withDirectReads(directReads),
            changes.apply(scope));
      }
      migration.checkClusterWith(clusterCheck);
      return host.run(migration);
    } catch (RedisServerException e) {
      throw redisOptions.toCommandFailure(e, RedisExport::advice);
    }
  }

  private static String advice(Set<Cause> causes) {
    if (causes.contains(Cause.OUT_OF_MEMORY)) {
      return "Give the Redis more memory, and copy again with --overwrite.";
    }
    return causes.contains(Cause.NO_WATCH) ? "Name the cluster with --cluster." : "";
  }

  private static CopyTarget checkDestination(RedisEndpoint server) {
    server.raiseMaxBulkStringBytes(MAX_VALUE_BYTES);
    // SourceState only parses the INFO reply here, so its connection number is irrelevant.
    SourceState state = new SourceState(server.info(), 0);
    // Reject a Flotilla destination, which could be the source cluster itself. The copy deletes
    // each collection at the destination before writing it, and would so destroy the original.
    if (FlotillaRedisPort.isFlotilla(state.info())) {
      throw CommandFailure.failed(
          server + " is a Redis port of Flotilla.",
          "Copy keys there with: flotilla export | flotilla import --cluster URL");
    }
    if (state.isReplica()) {
      throw CommandFailure.failed(server + " is a replica.", "Name its master.");
    }
    int databases = 1;
    // Count the databases only if SELECT -1 returns an error. Some servers reply OK to any SELECT,
    // but have only one database.
    if (server.select(-1).isPresent()) {
      while (databases < CommandContext.DATABASES && server.select(databases).isEmpty()) {
        databases++;
      }
    }
    return new CopyTarget(server, MAX_VALUE_BYTES, databases, /* isFlotilla= */ false);
  }
}
