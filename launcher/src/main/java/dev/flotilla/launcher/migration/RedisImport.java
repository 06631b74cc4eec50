package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.live.ChangeFeed;
import dev.flotilla.transfer.live.CopyTarget;
import dev.flotilla.transfer.live.DirectReads;
import dev.flotilla.transfer.live.DirectWrites;
import dev.flotilla.transfer.live.RedisChanges;
import dev.flotilla.transfer.live.RedisMigration;
import dev.flotilla.transfer.live.RedisScope;
import dev.flotilla.transfer.live.RedisShard;
import dev.flotilla.transfer.live.RedisSource;
import dev.flotilla.transfer.live.ShardCopy;
import dev.flotilla.transfer.live.SourceState;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisReplies;
import dev.flotilla.transfer.resp.RedisServerException;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of {@code flotilla import --redis}, and the checks that run before the import writes
 * anything. The options are not a picocli argument group, because a group's error messages would
 * quote the URL with its password.
 */
public final class RedisImport {
  @Option(
      names = "--redis",
      paramLabel = "URL",
      description =
          "The source's URL, as redis://user:password@host:6379, or rediss:// for TLS. For Sentinel, use redis+sentinel://host,host/master. With a trailing /N, only that database is copied.")
  private @Nullable String url;

  @Mixin private RedisConnectionOptions redisOptions = new RedisConnectionOptions();

  @Option(
      names = "--redis-shard",
      description = "Copies only the slots of the named master of a Redis Cluster.")
  private boolean shard;

  @Option(
      names = "--compare-all",
      description = "Compares all keys after the writers stop, and not only the latest changes.")
  private boolean comparesAll;

  @Option(
      names = "--redis-notifies",
      description =
          "Assumes that notify-keyspace-events includes EA, for a Redis server that rejects CONFIG GET.")
  private boolean notifies;

  @Option(
      names = "--redis-assume-none",
      description =
          "Assumes that there are no functions, search indexes or expiring hash fields, for a Redis server that refuses to say.")
  private boolean assumesNone;

  private @Nullable DirectWrites directWrites;
  private @Nullable DirectReads directReads;
  private Consumer<CopyReport> clusterCheck = _ -> {};

  /** Supplies the check for {@link RedisMigration#checkClusterWith}. */
  public void checkClusterWith(Consumer<CopyReport> check) {
    clusterCheck = check;
  }

  /** Supplies faster ways to write to and read from the cluster that bypass its Redis port. */
  public void useDirectAccess(DirectWrites writes, DirectReads reads) {
    directReads = reads;
    directWrites = writes;
  }

  public boolean hasSource() {
    return url != null;
  }

  public boolean isAnySet() {
    return shard
        || comparesAll
        || notifies
        || assumesNone
        || url != null
        || redisOptions.isAnySet();
  }

  /**
   * Runs the import and returns the exit code. The other masters of a Redis Cluster are discovered
   * from the seed, the server that {@code --redis} names.
   *
   * @param signals installs the signal handlers; called once only changes remain to be copied
   * @throws CommandFailure if the copy is rejected or cannot continue
   */
  public int run(
      CopyOptions options,
      FlotillaRedisPort destination,
      Terminal terminal,
      boolean json,
      Supplier<StopSignals> signals)
      throws InterruptedException {
    TerminalMigrationHost host = new TerminalMigrationHost(terminal, json, signals);
    try (RedisEndpoint seed = redisOptions.endpoint(Objects.requireNonNull(url));
        RedisEndpoint port = destination.endpoint("--to");
        RedisMigration migration =
            new RedisMigration(
                new RedisMigration.Settings(
                    options.overwrite(), options.prune(), options.once(), comparesAll),
                host)) {
      CopyTarget target = checkDestination(port);
      seed.raiseMaxBulkStringBytes(target.maxValueBytes());
      Map<String, String> info = seed.info();
      for (RedisShard sourceShard : shards(seed, info)) {
        RedisEndpoint source = sourceShard.server();
        source.raiseMaxBulkStringBytes(target.maxValueBytes());
        // The source's INFO reply before the copy, and the number of the connection that gave it.
        SourceState initialState =
            new SourceState(source.equals(seed) ? info : source.info(), source.connections());
        if (initialState.isMasterLinkDown()) {
          throw CommandFailure.failed(RedisSource.NO_MASTER, RedisSource.NO_MASTER_ADVICE);
        }
        RedisScope scope =
            new RedisScope(seed.address().database(), options.prefix(), sourceShard.slots());
        RedisSource redis = new RedisSource(source, scope);
        if (assumesNone) {
          redis.assumeNone();
        }
        // Each shard (Redis master) gets a copier, and a feed that reports its changed keys.
        migration.add(
            new ShardCopy(redis, initialState, target.withNewConnection(), host)
                .withDirectWrites(directWrites)
                .withDirectReads(directReads),
            options.once() ? ChangeFeed.NONE : new RedisChanges(source, scope, notifies));
        if (!options.once()) {
          checkNotifications(source);
        }
      }
      migration.checkClusterWith(clusterCheck);
      return host.run(migration);
    } catch (RedisServerException e) {
      throw redisOptions.toCommandFailure(e, RedisImport::advice);
    }
  }

  private static String advice(Set<Cause> causes) {
    if (causes.contains(Cause.OUT_OF_MEMORY)) {
      return "Some keys are copied. Raise the quota or free disk space, and copy again with --overwrite.";
    }
    if (causes.contains(Cause.SLOTS_MOVED)) {
      return "Slots have moved. When the resharding has ended, copy again with --overwrite.";
    }
    if (causes.contains(Cause.CLUSTER_REFUSED)) {
      return "A copy of a Redis Cluster also needs +cluster|nodes.";
    }
    return causes.contains(Cause.LISTING_REFUSED)
        ? "A copy needs +@read +info +select at the source, and no proxy that withholds them."
        : "";
  }

  private static CopyTarget checkDestination(RedisEndpoint port) {
    FlotillaRedisPort.requireFlotilla(port, "--to");
    Reply limit = port.inDatabase(0).call("CONFIG", "GET", "proto-max-bulk-len");
    int maxValueBytes = Integer.parseInt(RedisReplies.text(RedisReplies.item(limit, 1)));
    port.raiseMaxBulkStringBytes(maxValueBytes);
    return new CopyTarget(port, maxValueBytes, CommandContext.DATABASES, /* isFlotilla= */ true);
  }

  private List<RedisShard> shards(RedisEndpoint seed, Map<String, String> info) {
    if (FlotillaRedisPort.isFlotilla(info)) {
      throw CommandFailure.failed(
          seed + " is a Redis port of Flotilla.", "Copy its keys with flotilla export.");
    }
    if (!shard || !RedisShard.isClusterNode(seed, info)) {
      return RedisShard.discover(
          seed, info, "Repair it, or copy each master that has slots with --redis-shard.");
    }
    BitSet slots = RedisScope.ownSlots(seed.clusterNodes());
    if (slots.isEmpty()) {
      throw CommandFailure.failed(
          seed + " is a node of a Redis Cluster that has no slots.",
          "Name a master, or leave out --redis-shard.");
    }
    return List.of(new RedisShard(seed, slots));
  }

  private static void checkNotifications(RedisEndpoint source) {
    String flags = source.setting("notify-keyspace-events");
    if (flags != null && !RedisChanges.coversAllTypes(flags)) {
      throw CommandFailure.failed(
          "%s does not report its changes: notify-keyspace-events is \"%s\"."
              .formatted(source, flags),
          "Add the letters EA to that setting, or stop the writers and copy with --once.");
    }
  }
}
