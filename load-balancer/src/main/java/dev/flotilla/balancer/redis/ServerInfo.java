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
import dev.flotilla.redis.view.Channels;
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

/**
 * Implements Redis's INFO, LATENCY and CONFIG RESETSTAT. The statistics describe this balancer,
 * except the counts of clients and those about keys and quotas, which are cluster-wide.
 */
final class ServerInfo {

  private static final String CLIENTS = "Clients";
  private static final Set<String> SECTIONS_WITH_KEY_COUNTS = Set.of("Stats", "Keyspace");

  /**
   * A snapshot of the client state that INFO needs. The reply is rendered on the command engine's
   * event loop, which must not access the client.
   *
   * @param readsStale whether the client is connected to the port that allows stale reads
   * @param visibleSizes tests whether the client's user may see the size of a key range
   */
  private record ClientSnapshot(
      int database,
      List<DatabaseCount> laterKeys,
      boolean readsStale,
      Predicate<KeyInterval> visibleSizes,
      Predicate<KeyInterval> visibleQuotas,
      CompletableFuture<OtherBalancers.ClientCounts> otherClients) {}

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
          new Section(CLIENTS, /* isDefault= */ true, this::clients),
          new Section("Memory", /* isDefault= */ true, this::memory),
          new Section("Persistence", /* isDefault= */ true, (_, out) -> persistence(out)),
          new Section("Stats", /* isDefault= */ true, (_, out) -> stats(out)),
          new Section("Replication", /* isDefault= */ true, (_, out) -> replication(out)),
          new Section("CPU", /* isDefault= */ true, (_, out) -> process.addCpuTimes(out::add)),
          new Section("Modules", /* isDefault= */ true, (_, _) -> {}),
          new Section("Commandstats", /* isDefault= */ false, (_, out) -> commandStats(out)),
          new Section("Errorstats", /* isDefault= */ true, (_, out) -> errorStats(out)),
          new Section("Cluster", /* isDefault= */ true, (_, out) -> out.add("cluster_enabled", 0)),
          new Section("Keyspace", /* isDefault= */ true, this::keyspace));

  /**
   * The counter values at the last CONFIG RESETSTAT, which INFO subtracts. The counters themselves
   * are shared with the metrics, and must never decrease.
   */
  private Map<String, Long> countsAtReset = Map.of();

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
    api.define("INFO [section [section ...]]", "Describes this balancer.")
        .traits(LOADING, STALE, COUNTS_KEYS)
        .runsAsync(this::info);
    api.define(
            "CONFIG|RESETSTAT",
            "Resets this balancer's INFO and LATENCY statistics. It needs the privilege `operate`.")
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
            "Returns this balancer's latency histogram for each non-blocking command.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE)
        .runs((_, args) -> histograms(args.subList(2, args.size())));
  }

  private CompletableFuture<Reply> reset(RedisClient client) {
    if (!client.identity.hasPrivilege(Privilege.OPERATE)) {
      return CompletableFuture.completedFuture(
          Reply.error("NOPERM this user has no permissions to run the 'config|resetstat' command"));
    }
    return keyspace.refresh().thenApply(_ -> resetCounts());
  }

  private synchronized Reply resetCounts() {
    countsAtReset = counts();
    memory.resetPeaks();
    metrics.errors.clear();
    commands.forEach(PortCommand::resetStatistics);
    return Reply.OK;
  }

  private Reply histograms(List<ByteString> names) {

    List<Reply> items = new ArrayList<>();
    for (PortCommand command : calledCommands()) {

      if (!command.latencies.isEmpty() && (names.isEmpty() || command.spec.matchesAnyName(names))) {
        items.add(Reply.bulk(command.spec.name()));
        items.add(command.latencies.reply());
      }
    }
    return Reply.map(items);
  }

  private List<PortCommand> calledCommands() {
    return commands.stream()
        .filter(command -> command.calls.sum() + command.rejectedCalls.sum() > 0)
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
            selected.stream().map(Section::title).anyMatch(CLIENTS::equals)
                ? clients.others.clientCounts()
                : CompletableFuture.completedFuture(OtherBalancers.ClientCounts.NONE));
    CompletableFuture<Void> keyCountsReady =
        selected.stream().map(Section::title).anyMatch(SECTIONS_WITH_KEY_COUNTS::contains)
            ? keyspace.refresh()
            : CompletableFuture.allOf();
    return CompletableFuture.allOf(keyCountsReady, snapshot.otherClients)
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
    OtherBalancers.ClientCounts others = client.otherClients.resultNow();
    out.add("connected_clients", metrics.connections.get() + others.connected())
        .add("maxclients", clients.maxConnections() + others.max())
        .add("blocked_clients", metrics.blocked.get() + others.blocked())
        .add("tracking_clients", engine.get().trackedKeys().counts().clients() + others.tracking())
        .add("total_blocking_keys", engine.get().blockingKeyCount());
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

  private void stats(Lines out) {
    out.add("instantaneous_ops_per_sec", host.load().perSecond(CallerProtocol.REDIS));
    // Clamps at 0, in case a cluster-wide count is lower than it was at the reset.
    counts()
        .forEach((field, count) ->
            out.add(field, Math.max(0, count - countsAtReset.getOrDefault(field, 0L))));
    Channels channels = engine.get().channels();
    TrackedKeys.Counts tracked = engine.get().trackedKeys().counts();
    out.add("pubsub_channels", channels.names().size())
        .add("pubsub_patterns", channels.patterns())
        .add("pubsubshard_channels", channels.shardedNames().size())
        .add("tracking_total_keys", tracked.keys())
        .add("tracking_total_items", tracked.items())
        .add("tracking_total_prefixes", tracked.prefixes())
        // CLIENT TRACKING relies on a watch of key changes. These fields report how often that
        // watch has started, and whether it delivers invalidations on time.
        .add("flotilla_tracking_starts", engine.get().trackedKeys().watchStarts())
        .add("flotilla_tracking_current", engine.get().trackedKeys().isCurrent() ? 1 : 0);
  }

  private Map<String, Long> counts() {
    Map<String, Long> counts = new LinkedHashMap<>();
    counts.put("total_connections_received", (long) metrics.accepted.count());
    counts.put("total_commands_processed", metrics.answered.sum());
    counts.put("total_net_input_bytes", metrics.receivedBytes.sum());
    counts.put("total_net_output_bytes", metrics.sentBytes.sum());
    counts.put(
        "rejected_connections", (long) metrics.dropped(RedisMetrics.DropReason.TOO_MANY).count());
    keyspace.expiredKeys().ifPresent(keys -> counts.put("expired_keys", keys));
    counts.put("evicted_keys", host.quotas().evictedKeysUnder(RedisKeys.ROOT.toStringUtf8()));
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

  private void commandStats(Lines out) {
    calledCommands()
        .forEach(command ->
            out.add(
                "cmdstat_" + command.spec.name(),
                String.format(
                    Locale.ROOT,
                    "calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
                    command.calls.sum(),
                    command.totalNanos.sum() / 1_000,
                    command.totalNanos.sum() / 1e3 / Math.max(1, command.calls.sum()),
                    command.rejectedCalls.sum(),
                    command.failedCalls.sum())));
  }

  private void errorStats(Lines out) {
    metrics.errors.forEach((code, count) -> out.add("errorstat_" + code, "count=" + count));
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
