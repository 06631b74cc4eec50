package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.COUNTS_KEYS;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.info.MemoryInfo;
import dev.flotilla.balancer.info.ProcessInfo;
import dev.flotilla.balancer.load.CallerProtocol;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.engine.RedisEngine;
import dev.flotilla.redis.listing.KeyspaceStatistics;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tracking.TrackedKeys;
import dev.flotilla.redis.view.RedisKeys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements Redis's INFO, LATENCY and CONFIG RESETSTAT. The sections Server, Memory and CPU
 * describe this balancer's process, and the others the cluster.
 */
final class ServerInfo {

  private static final String ERROR_PREFIX = "errorstat_";
  private static final Set<String> SECTIONS_WITH_SUMS =
      Set.of("Clients", "Stats", "Commandstats", "Errorstats");
  private static final Set<String> SECTIONS_WITH_KEY_COUNTS = Set.of("Stats", "Keyspace");

  /**
   * A snapshot of the client state that INFO needs. The reply is rendered on the command engine's
   * event loop, which must not access the client.
   *
   * @param readsStale whether the client is connected to the port that allows stale reads
   * @param visibleSizes tests whether the client's user may see the size of a key range
   * @param sums the statistics of all balancers, which are added just before the rendering
   */
  private record ClientSnapshot(
      int database,
      List<DatabaseCount> laterKeys,
      boolean readsStale,
      Predicate<KeyInterval> visibleSizes,
      Predicate<KeyInterval> visibleQuotas,
      Statistics sums) {}

  private record Section(
      String title, boolean isDefault, BiConsumer<ClientSnapshot, Lines> fields) {}

  private static final class Lines {
    final StringBuilder text = new StringBuilder();

    Lines add(String field, Object value) {
      text.append(field).append(':').append(value).append("\r\n");
      return this;
    }
  }

  private final RedisHost host;
  private final RedisClients clients;
  private final Supplier<RedisEngine> engine;
  private final RedisMetrics metrics;

  /** All Redis commands, each with its call statistics. */
  private final Collection<PortCommand> commands;

  private final int port;
  private final String runId;
  private final MemoryInfo memory;
  private final KeyspaceStatistics keyspace;
  private final ProcessInfo process = new ProcessInfo();
  private final List<Section> sections =
      List.of(
          new Section("Server", /* isDefault= */ true, this::server),
          new Section("Clients", /* isDefault= */ true, this::clients),
          new Section("Memory", /* isDefault= */ true, this::memory),
          new Section("Persistence", /* isDefault= */ true, (_, out) -> persistence(out)),
          new Section("Stats", /* isDefault= */ true, this::stats),
          new Section("Replication", /* isDefault= */ true, (_, out) -> replication(out)),
          new Section("CPU", /* isDefault= */ true, (_, out) -> process.addCpuTimes(out::add)),
          new Section("Modules", /* isDefault= */ true, (_, _) -> {}),
          new Section("Commandstats", /* isDefault= */ false, this::commandStats),
          new Section("Errorstats", /* isDefault= */ true, this::errorStats),
          new Section("Cluster", /* isDefault= */ true, (_, out) -> out.add("cluster_enabled", 0)),
          new Section("Keyspace", /* isDefault= */ true, this::keyspace));

  /**
   * The counter values at the last CONFIG RESETSTAT, which INFO subtracts. The counters themselves
   * are shared with the metrics, and must never decrease.
   */
  private final Map<String, Long> countsAtReset = new LinkedHashMap<>();

  ServerInfo(
      RedisHost host,
      RedisClients clients,
      Collection<PortCommand> commands,
      Supplier<RedisEngine> engine,
      MemoryInfo memory,
      int port) {
    this.memory = memory;
    this.keyspace = new KeyspaceStatistics(host.router(), host.environment());
    this.engine = engine;
    this.host = host;
    this.clients = clients;
    this.metrics = clients.metrics();
    this.commands = commands;
    this.port = port;
    byte[] id = new byte[20];
    host.environment().random().nextBytes(id);
    // Use the run id from the cluster's registry of balancers (the membership), if there is one.
    this.runId =
        host.membership() == null
            ? HexFormat.of().formatHex(id)
            : host.membership().self().getRunId();
  }

  void register(LocalCommands api) {
    api.table().group(CommandGroup.SERVER);
    api.define("INFO [section [section ...]]", "Describes the cluster and this balancer.")
        .traits(LOADING, STALE, COUNTS_KEYS)
        .runsAsync(this::info);
    api.define(
            "CONFIG|RESETSTAT",
            "Resets the INFO and LATENCY statistics of all balancers. It needs the privilege `operate`.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE)
        .runsAsync((client, _) -> reset(client));
    api.table().container("LATENCY", "Tells how long commands take.");
    api.define(
            "LATENCY|LATEST", "Returns no events, as Redis does while its latency monitor is off.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE)
        .runs((_, _) -> Reply.EMPTY_ARRAY);
    api.define("LATENCY|HISTORY event", "Returns no samples, because there are no events.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE)
        .runs((_, _) -> Reply.EMPTY_ARRAY);
    api.define("LATENCY|RESET [event [event ...]]", "Returns 0, because there are no events.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE)
        .runs((_, _) -> Reply.ZERO);
    api.define(
            "LATENCY|HISTOGRAM [command [command ...]]",
            "Returns the latency histogram of each non-blocking command.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE)
        .runsAsync(
            (_, args) -> sums().thenApply(all -> histograms(all, args.subList(2, args.size()))));
  }

  private CompletableFuture<Reply> reset(RedisClient client) {
    if (!client.identity.hasPrivilege(Privilege.OPERATE)) {
      return CompletableFuture.completedFuture(
          Reply.error("NOPERM this user has no permissions to run the 'config|resetstat' command"));
    }
    return clients
        .others
        .call(client.identity.user(), OtherBalancers.Request.RESET_STATISTICS, List.of())
        .thenCompose(_ -> resetOwn());
  }

  /** Resets this balancer's part of the statistics. */
  CompletableFuture<Reply> resetOwn() {
    return keyspace
        .refresh()
        .thenRun(clients.others::forgetStatistics)
        .thenApply(_ -> resetCounts());
  }

  private synchronized Reply resetCounts() {
    countsAtReset.clear();
    countsAtReset.putAll(ownCounts());
    countsAtReset.putAll(keyCounts());
    memory.resetPeaks();
    metrics.errors.clear();
    commands.forEach(PortCommand::resetStatistics);
    return Reply.OK;
  }

  /** Answers another balancer. The {@code info} is null if no client has connected yet. */
  static CompletableFuture<List<ByteString>> answer(
      RedisClients clients, @Nullable ServerInfo info) {
    if (info != null) {
      return CompletableFuture.supplyAsync(
          () -> info.own().encode(info.runId), clients.engineLoop());
    }
    Statistics idle = new Statistics();
    idle.gauges().put("maxclients", (long) clients.maxConnections());
    return CompletableFuture.completedFuture(idle.encode(""));
  }

  /** Returns the statistics of all balancers, without waiting for a silent one. */
  private CompletableFuture<Statistics> sums() {
    return clients
        .others
        .statistics()
        .thenApplyAsync(others -> own().add(others), clients.engineLoop());
  }

  /** Returns this balancer's part of the statistics. Must be called on the engine loop. */
  private synchronized Statistics own() {
    Statistics own = new Statistics();
    ownCounts().forEach((field, count) -> own.counters().put(field, sinceReset(field, count)));
    metrics.errors.forEach((code, count) -> own.counters().put(ERROR_PREFIX + code, count));
    commands.forEach(command -> command.addTo(own));
    TrackedKeys.Counts tracked = engine.get().trackedKeys().counts();
    Map<String, Long> gauges = own.gauges();
    gauges.put("connected_clients", (long) metrics.connections.get());
    gauges.put("maxclients", (long) clients.maxConnections());
    gauges.put("blocked_clients", (long) metrics.blocked.get());
    gauges.put("tracking_clients", (long) tracked.clients());
    gauges.put("instantaneous_ops_per_sec", host.load().perSecond(CallerProtocol.REDIS));
    gauges.put("tracking_total_keys", (long) tracked.keys());
    gauges.put("tracking_total_items", tracked.items());
    gauges.put("tracking_total_prefixes", tracked.prefixes());
    own.setNames("total_blocking_keys", engine.get().blockingKeys());
    own.setNames("pubsub_channels", engine.get().channels().names());
    own.setNames("pubsub_patterns", engine.get().broker().patterns());
    own.setNames("pubsubshard_channels", engine.get().channels().shardedNames());
    return own;
  }

  /** Clamps at 0, in case a cluster-wide count is lower than it was at the reset. */
  private long sinceReset(String field, long count) {
    return Math.max(0, count - countsAtReset.getOrDefault(field, 0L));
  }

  private Reply histograms(Statistics sums, List<ByteString> names) {
    List<Reply> items = new ArrayList<>();
    for (PortCommand command : calledCommands(sums)) {
      String buckets = command.counter("bucket ");
      if (!sums.countersUnder(buckets).isEmpty()
          && (names.isEmpty() || command.spec.matchesAnyName(names))) {
        items.add(Reply.bulk(command.spec.name()));
        items.add(CommandLatencies.reply(sums, buckets));
      }
    }
    return Reply.map(items);
  }

  private List<PortCommand> calledCommands(Statistics sums) {
    return commands.stream()
        .filter(command -> sums.counters().containsKey(command.counter("calls")))
        .sorted(Comparator.comparing(command -> command.spec.name()))
        .toList();
  }

  private CompletableFuture<Reply> info(RedisClient client, List<ByteString> args) {
    List<Section> selected = select(args);
    ClientSnapshot snapshot =
        new ClientSnapshot(
            client.session.database(),
            client.session.position().laterKeys(),
            client.port == PortKind.STALE_READS,
            client.identity.sizeVisibilityFilter(),
            client.identity.quotaVisibilityFilter(),
            new Statistics());
    CompletableFuture<?> sumsReady =
        selected.stream().map(Section::title).anyMatch(SECTIONS_WITH_SUMS::contains)
            ? sums().thenAccept(snapshot.sums::add)
            : CompletableFuture.allOf();
    CompletableFuture<Void> keyCountsReady =
        selected.stream().map(Section::title).anyMatch(SECTIONS_WITH_KEY_COUNTS::contains)
            ? keyspace.refresh()
            : CompletableFuture.allOf();
    return CompletableFuture.allOf(keyCountsReady, sumsReady)
        .thenApplyAsync(_ -> render(snapshot, selected), clients.engineLoop());
  }

  private List<Section> select(List<ByteString> args) {
    Set<String> requested =
        args.stream().skip(1).map(Arguments::keyword).collect(Collectors.toSet());
    boolean all = requested.contains("ALL") || requested.contains("EVERYTHING");
    boolean defaults = requested.isEmpty() || requested.contains("DEFAULT");
    return sections.stream()
        .filter(section ->
            all
                || (defaults && section.isDefault)
                || requested.contains(section.title.toUpperCase(Locale.ROOT)))
        .toList();
  }

  private synchronized Reply render(ClientSnapshot client, List<Section> selected) {
    Lines out = new Lines();
    for (Section section : selected) {
      out.text.append(out.text.isEmpty() ? "# " : "\r\n# ").append(section.title).append("\r\n");
      section.fields.accept(client, out);
    }
    return Reply.text(out.text.toString());
  }

  private void server(ClientSnapshot client, Lines out) {
    Duration uptime = Duration.ofNanos(clients.uptimeNanos());
    out.add("redis_version", RedisRelease.TEXT)
        .add("flotilla_version", host.version())
        .add("redis_mode", "standalone")
        .add("os", System.getProperty("os.name") + " " + System.getProperty("os.arch"))
        .add("arch_bits", 64)
        .add("process_id", ProcessHandle.current().pid())
        .add("run_id", runId)
        .add("tcp_port", port)
        .add("server_time_usec", System.currentTimeMillis() * 1_000)
        .add("uptime_in_seconds", uptime.toSeconds())
        .add("uptime_in_days", uptime.toDays())
        .add("flotilla_event_loops", clients.loops().size())
        .add(
            "flotilla_stale_reads_ms",
            client.readsStale ? RedisOptions.maxStalenessMillis(host.router().wanRttNanos()) : 0);
  }

  private void clients(ClientSnapshot client, Lines out) {
    Stream.of("connected_clients", "maxclients", "blocked_clients", "tracking_clients")
        .forEach(field -> out.add(field, client.sums.gauge(field)));
    out.add("total_blocking_keys", client.sums.distinct("total_blocking_keys"));
  }

  private void memory(ClientSnapshot client, Lines out) {
    memory.addFields(client.database, client.visibleQuotas, out::add);
    out.add("maxmemory_policy", host.evictionPolicy(client.database));
  }

  /**
   * Adds the Persistence section. Every acknowledged write is on disk, so no unsaved changes are
   * reported, consistent with LASTSAVE.
   */
  private static void persistence(Lines out) {
    out.add("loading", 0)
        .add("async_loading", 0)
        .add("rdb_changes_since_last_save", 0)
        .add("rdb_bgsave_in_progress", 0)
        .add("rdb_last_save_time", System.currentTimeMillis() / 1_000)
        .add("aof_enabled", 1)
        .add("aof_rewrite_in_progress", 0);
  }

  private void stats(ClientSnapshot client, Lines out) {
    Statistics sums = client.sums;
    out.add("instantaneous_ops_per_sec", sums.gauge("instantaneous_ops_per_sec"));
    ownCounts().keySet().forEach(field -> out.add(field, sums.counter(field)));
    keyCounts().forEach((field, count) -> out.add(field, sinceReset(field, count)));
    Stream.of("pubsub_channels", "pubsub_patterns", "pubsubshard_channels")
        .forEach(field -> out.add(field, sums.distinct(field)));
    Stream.of("tracking_total_keys", "tracking_total_items", "tracking_total_prefixes")
        .forEach(field -> out.add(field, sums.gauge(field)));
    // CLIENT TRACKING relies on this balancer's watch of key changes. These fields report how often
    // that watch has started, and whether it delivers invalidations on time.
    out.add("flotilla_tracking_starts", engine.get().trackedKeys().watchStarts())
        .add("flotilla_tracking_current", engine.get().trackedKeys().isCurrent() ? 1 : 0);
  }

  /** Returns the counts that come from the groups, and so are the cluster's already. */
  private Map<String, Long> keyCounts() {
    Map<String, Long> counts = new LinkedHashMap<>();
    keyspace.expiredKeys().ifPresent(keys -> counts.put("expired_keys", keys));
    counts.put("evicted_keys", host.quotas().evictedKeysUnder(RedisKeys.ROOT.toStringUtf8()));
    return counts;
  }

  private Map<String, Long> ownCounts() {
    Map<String, Long> counts = new LinkedHashMap<>();
    counts.put("total_connections_received", (long) metrics.accepted.count());
    counts.put("total_commands_processed", metrics.answered.sum());
    counts.put("total_net_input_bytes", metrics.receivedBytes.sum());
    counts.put("total_net_output_bytes", metrics.sentBytes.sum());
    counts.put(
        "rejected_connections", (long) metrics.dropped(RedisMetrics.DropReason.TOO_MANY).count());
    counts.put("evicted_clients", (long) metrics.dropped(RedisMetrics.DropReason.MEMORY).count());
    counts.put("keyspace_hits", (long) metrics.hits.count());
    counts.put("keyspace_misses", (long) metrics.misses.count());
    counts.put("total_error_replies", metrics.failed.sum());
    // The engine runs commands in optimistic batches, and retries a batch after a conflict.
    counts.put("flotilla_batches", (long) metrics.batches.count());
    counts.put("flotilla_conflicts", (long) metrics.conflicts.count());
    return counts;
  }

  private static void replication(Lines out) {
    out.add("role", "master").add("connected_slaves", 0).add("master_repl_offset", 0);
  }

  private void commandStats(ClientSnapshot client, Lines out) {
    for (PortCommand command : calledCommands(client.sums)) {
      long calls = client.sums.counter(command.counter("calls"));
      long nanos = client.sums.counter(command.counter("nanos"));
      out.add(
          "cmdstat_" + command.spec.name(),
          String.format(
              Locale.ROOT,
              "calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
              calls,
              nanos / 1_000,
              nanos / 1e3 / Math.max(1, calls),
              client.sums.counter(command.counter("rejected")),
              client.sums.counter(command.counter("failed"))));
    }
  }

  private void errorStats(ClientSnapshot client, Lines out) {
    client.sums.countersUnder(ERROR_PREFIX).forEach((field, n) -> out.add(field, "count=" + n));
  }

  private void keyspace(ClientSnapshot client, Lines out) {
    for (DatabaseCount count : keyspace.databasesBefore(client.laterKeys)) {
      if (client.visibleSizes.test(KeyInterval.ofPrefix(RedisKeys.prefix(count.getDatabase())))) {
        long averageMillis = count.getTtlSeconds() / Math.max(1, count.getKeysWithTtl()) * 1_000;
        out.add(
            "db" + count.getDatabase(),
            "keys="
                + count.getKeys()
                + ",expires="
                + count.getKeysWithTtl()
                + ",avg_ttl="
                + averageMillis);
      }
    }
  }
}
