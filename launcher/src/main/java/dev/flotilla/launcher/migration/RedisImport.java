package dev.flotilla.launcher.migration;

import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.terminal.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of {@code flotilla import --redis}, and the checks before it writes. They are no
 * group of picocli's, whose errors would quote the URL with its password.
 */
public final class RedisImport {
  @Option(
      names = "--redis",
      paramLabel = "URL",
      description =
          "Where to copy from, as redis://user:password@host:6379, or rediss:// for TLS."
              + " With /N at its end, only that database is copied.")
  private @Nullable String url;

  @Mixin private RedisLogin login = new RedisLogin();

  @Option(
      names = "--redis-shard",
      description = "Copies only the slots of the named master of a Redis Cluster.")
  private boolean shard;

  @Option(
      names = "--overwrite",
      description = "Copies a Redis into databases that have keys, and replaces those of one name.")
  private boolean overwrite;

  public boolean hasSource() {
    return url != null;
  }

  public boolean isGiven() {
    return shard || overwrite || url != null || login.isGiven();
  }

  /**
   * @param signals is called when only changes remain to be copied
   * @return the exit code
   * @throws CommandFailure when the copy is refused or cannot go on
   */
  public int run(
      CopyOptions options,
      OwnRedisPort into,
      Terminal terminal,
      boolean json,
      Supplier<StopSignals> signals)
      throws InterruptedException {
    try (RedisEndpoint named = login.endpoint(Objects.requireNonNull(url));
        RedisEndpoint port = into.endpoint("--to");
        RedisMigration migration = new RedisMigration(overwrite, options.prune(), terminal, json)) {
      CopyTarget target = target(port);
      named.expectStringsOf(target.maxValueBytes());
      Map<String, String> info = named.info();
      for (RedisShard part : shards(named, info)) {
        RedisEndpoint source = part.server();
        source.expectStringsOf(target.maxValueBytes());
        SourceState first =
            new SourceState(source.equals(named) ? info : source.info(), source.connections());
        if (first.lacksItsMaster()) {
          throw CommandFailure.failed(RedisSource.NO_MASTER, RedisSource.NO_MASTER_ADVICE);
        }
        RedisScope scope =
            new RedisScope(named.address().database(), options.prefix(), part.slots());
        migration.add(
            new RedisCopy(new RedisSource(source, scope), first, target, terminal::problem),
            options.once() ? ChangeFeed.NONE : new RedisChanges(source, scope));
        if (!options.once()) {
          checkNotifications(source, terminal);
        }
      }
      return migration.run(options.once() ? null : signals);
    } catch (IOException | CopyException e) {
      throw RedisLogin.failure(e, RedisImport::advice);
    }
  }

  private static String advice(String failure) {
    if (failure.contains("answered OOM")) {
      return "Some keys are copied. Raise the quota or free disk space, and copy again with --overwrite.";
    }
    if (failure.contains("refused CLUSTER")) {
      return "A copy of a Redis Cluster also needs +cluster|nodes.";
    }
    return failure.matches(".*refused (INFO|SELECT|SCAN).*")
        ? "A copy needs +@read +info +select at the source, and no proxy that withholds them."
        : "";
  }

  private static CopyTarget target(RedisEndpoint port) throws IOException, CopyException {
    OwnRedisPort.check(port, "--to");
    Reply limit = port.in(0).call("CONFIG", "GET", "proto-max-bulk-len");
    int maxValueBytes = Integer.parseInt(RedisReplies.text(RedisReplies.item(limit, 1)));
    port.expectStringsOf(maxValueBytes);
    return new CopyTarget(port, maxValueBytes, CommandContext.DATABASES, true);
  }

  private List<RedisShard> shards(RedisEndpoint named, Map<String, String> info)
      throws IOException, CopyException {
    if (OwnRedisPort.isFlotilla(info)) {
      throw CommandFailure.failed(
          named + " is a Redis port of Flotilla.", "Copy its keys with flotilla export.");
    }
    if (!shard || !RedisShard.isOfCluster(info)) {
      return RedisShard.all(
          named, info, "Repair it, or copy each master that has slots with --redis-shard.");
    }
    BitSet slots = RedisScope.ownSlots(named.clusterNodes());
    if (slots.isEmpty()) {
      throw CommandFailure.failed(
          named + " is a node of a Redis Cluster that has no slots.",
          "Name a master, or leave out --redis-shard.");
    }
    return List.of(new RedisShard(named, slots));
  }

  private static void checkNotifications(RedisEndpoint source, Terminal terminal)
      throws IOException, CopyException {
    String flags = source.setting("notify-keyspace-events");
    if (flags == null) {
      terminal.problem(
          "warning: %s does not tell whether it sends keyspace notifications. Without them, changes are copied only after Ctrl-C."
              .formatted(source));
    } else if (!RedisChanges.areReported(flags)) {
      throw CommandFailure.failed(
          "%s does not report its changes: notify-keyspace-events is \"%s\"."
              .formatted(source, flags),
          "Add the letters EA to that setting, or stop the writers and copy with --once.");
    }
  }
}
