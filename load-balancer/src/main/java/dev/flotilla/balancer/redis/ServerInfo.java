package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import com.sun.management.OperatingSystemMXBean;
import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.load.CallerProtocol;
import dev.flotilla.control.quota.QuotaStatus;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.engine.RedisEngine;
import dev.flotilla.redis.resp.RedisRelease;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tracking.TrackedKeys;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.view.RedisKeys;
import java.lang.management.ManagementFactory;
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
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * INFO and LATENCY. They answer from memory, because some libraries wait for INFO at each
 * connection. The figures are this balancer's, except for the numbers of keys and evicted keys.
 */
final class ServerInfo {

  private static final String UNITS = "BKMGT";

  /** What INFO needs to know of its client, because it runs on the engine loop. */
  private record Viewer(int database, boolean readsStale, boolean mayObserve) {}

  private record Section(String title, boolean isDefault, BiConsumer<Viewer, Lines> fields) {}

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
  private final Collection<PortCommand> commands;
  private final int port;
  private final String runId;
  private final long systemBytes =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  private final List<Section> sections =
      List.of(
          new Section("Server", true, this::server),
          new Section("Clients", true, (_, out) -> clients(out)),
          new Section("Memory", true, this::memory),
          new Section("Persistence", true, (_, out) -> persistence(out)),
          new Section("Stats", true, (_, out) -> stats(out)),
          new Section("Replication", true, (_, out) -> replication(out)),
          new Section("CPU", true, (_, _) -> {}),
          new Section("Modules", true, (_, _) -> {}),
          new Section("Commandstats", false, (_, out) -> commandStats(out)),
          new Section("Errorstats", true, (_, out) -> errorStats(out)),
          new Section("Cluster", true, (_, out) -> out.add("cluster_enabled", 0)),
          new Section("Keyspace", true, this::keyspace));

  /** The counts at the last CONFIG RESETSTAT. Metrics share them, and never go back. */
  private Map<String, Long> countsAtReset = Map.of();

  /** The most that INFO has seen. */
  private long peakBytes;

  ServerInfo(
      RedisHost host,
      RedisClients clients,
      Collection<PortCommand> commands,
      Supplier<RedisEngine> engine,
      int port) {
    this.engine = engine;
    this.host = host;
    this.clients = clients;
    this.metrics = clients.metrics();
    this.commands = commands;
    this.port = port;
    byte[] id = new byte[20];
    host.environment().random().nextBytes(id);
    this.runId = HexFormat.of().formatHex(id);
  }

  void register(LocalCommands local) {
    local.table().group(CommandGroup.SERVER);
    local.addWaiting(
        "INFO [section [section ...]]", -1, "Describes this balancer.", this::info, LOADING, STALE);
    local.add(
        "CONFIG|RESETSTAT",
        2,
        "Starts the counts of this balancer's INFO and LATENCY anew. It needs the privilege `operate`.",
        (client, _) -> reset(client),
        ADMIN,
        NOSCRIPT,
        LOADING,
        STALE);
    local.table().container("LATENCY", "Tells how long commands take.");
    local.add(
        "LATENCY|LATEST",
        2,
        "Returns no events, as Redis does while its latency monitor is off.",
        (_, _) -> Reply.EMPTY_ARRAY,
        ADMIN,
        NOSCRIPT,
        LOADING,
        STALE);
    local.add(
        "LATENCY|HISTORY event",
        3,
        "Returns no samples, because there are no events.",
        (_, _) -> Reply.EMPTY_ARRAY,
        ADMIN,
        NOSCRIPT,
        LOADING,
        STALE);
    local.add(
        "LATENCY|RESET [event [event ...]]",
        -2,
        "Returns 0, because there are no events.",
        (_, _) -> Reply.ZERO,
        ADMIN,
        NOSCRIPT,
        LOADING,
        STALE);
    local.add(
        "LATENCY|HISTOGRAM [command [command ...]]",
        -2,
        "Returns how long this balancer took to answer each command that cannot block.",
        (_, words) -> histograms(words.subList(2, words.size())),
        ADMIN,
        NOSCRIPT,
        LOADING,
        STALE);
  }

  private synchronized Reply reset(RedisClient client) {
    if (!client.identity.has(Level.OPERATE)) {
      return Reply.error(
          "NOPERM this user has no permissions to run the 'config|resetstat' command");
    }
    countsAtReset = counts();
    peakBytes = 0;
    metrics.errors.clear();
    commands.forEach(PortCommand::forgetCalls);
    return Reply.OK;
  }

  private Reply histograms(List<ByteString> names) {

    List<Reply> items = new ArrayList<>();
    for (PortCommand command : called()) {

      if (!command.latencies.isEmpty() && (names.isEmpty() || command.spec.isAmong(names))) {
        items.add(Reply.bulk(command.spec.name()));
        items.add(command.latencies.reply());
      }
    }
    return Reply.map(items);
  }

  private List<PortCommand> called() {
    return commands.stream()
        .filter(command -> command.calls.sum() + command.rejectedCalls.sum() > 0)
        .sorted(Comparator.comparing(command -> command.spec.name()))
        .toList();
  }

  private CompletableFuture<Reply> info(RedisClient client, List<ByteString> words) {
    boolean mayObserve = client.identity.has(Level.OBSERVE);
    Viewer viewer = new Viewer(client.session.database(), client.readsStale, mayObserve);
    return CompletableFuture.supplyAsync(() -> render(viewer, words), clients.engineLoop());
  }

  private synchronized Reply render(Viewer client, List<ByteString> words) {
    Set<String> asked = words.stream().skip(1).map(Arguments::keyword).collect(Collectors.toSet());
    boolean all = asked.contains("ALL") || asked.contains("EVERYTHING");
    boolean defaults = asked.isEmpty() || asked.contains("DEFAULT");
    Lines out = new Lines();
    for (Section section : sections) {
      if (all
          || (defaults && section.isDefault)
          || asked.contains(section.title.toUpperCase(Locale.ROOT))) {
        out.text.append(out.text.isEmpty() ? "# " : "\r\n# ").append(section.title).append("\r\n");
        section.fields.accept(client, out);
      }
    }
    return Reply.text(out.text.toString());
  }

  private void server(Viewer client, Lines out) {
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
            client.readsStale ? RedisOptions.staleMillis(host.router().distanceNanos()) : 0);
  }

  private void clients(Lines out) {
    out.add("connected_clients", metrics.connections.get())
        .add("maxclients", clients.maxConnections())
        .add("blocked_clients", metrics.blocked.get())
        .add("tracking_clients", engine.get().trackedKeys().counts().clients())
        .add("total_blocking_keys", engine.get().awaitedKeys());
  }

  private void memory(Viewer client, Lines out) {
    long heap = Runtime.getRuntime().totalMemory();
    long used = Math.max(1, heap - Runtime.getRuntime().freeMemory());
    peakBytes = Math.max(peakBytes, used);
    out.add("used_memory", used)
        .add("used_memory_human", human(used))
        .add("used_memory_peak", peakBytes)
        .add("used_memory_peak_human", human(peakBytes))
        .add("total_system_memory", systemBytes)
        .add("total_system_memory_human", human(systemBytes))
        .add("mem_fragmentation_ratio", String.format(Locale.ROOT, "%.2f", heap / (double) used))
        .add("maxmemory", 0)
        .add("maxmemory_human", human(0))
        .add("maxmemory_policy", host.evictionPolicy(client.database));
  }

  /** As in {@code 1.50M}. */
  private static String human(long bytes) {
    int unit = Math.min(UNITS.length() - 1, (63 - Long.numberOfLeadingZeros(bytes | 1)) / 10);
    return unit == 0
        ? bytes + "B"
        : String.format(
            Locale.ROOT, "%.2f%c", bytes / (double) (1L << (10 * unit)), UNITS.charAt(unit));
  }

  /** Each answered write is on disk, so nothing is unsaved, as LASTSAVE says too. */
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
    // The evicted keys of a quota go with it.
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
        .add("tracking_total_prefixes", tracked.prefixes());
  }

  private Map<String, Long> counts() {
    Map<String, Long> counts = new LinkedHashMap<>();
    counts.put("total_connections_received", (long) metrics.accepted.count());
    counts.put("total_commands_processed", metrics.answered.sum());
    counts.put("total_net_input_bytes", metrics.receivedBytes.sum());
    counts.put("total_net_output_bytes", metrics.sentBytes.sum());
    counts.put(
        "rejected_connections", (long) metrics.dropped(RedisMetrics.Dropped.TOO_MANY).count());
    counts.put("evicted_keys", evictedKeys());
    counts.put("evicted_clients", (long) metrics.dropped(RedisMetrics.Dropped.MEMORY).count());
    counts.put("keyspace_hits", (long) metrics.hits.count());
    counts.put("keyspace_misses", (long) metrics.misses.count());
    counts.put("total_error_replies", metrics.failed.sum());
    counts.put("flotilla_batches", (long) metrics.batches.count());
    counts.put("flotilla_conflicts", (long) metrics.conflicts.count());
    return counts;
  }

  private long evictedKeys() {
    return host.quotas().last().stream()
        .filter(quota -> quota.prefix().startsWith(RedisKeys.ROOT.toStringUtf8()))
        .mapToLong(QuotaStatus::evictedKeys)
        .sum();
  }

  private static void replication(Lines out) {
    out.add("role", "master").add("connected_slaves", 0).add("master_repl_offset", 0);
  }

  private void commandStats(Lines out) {
    called()
        .forEach(command ->
            out.add(
                "cmdstat_" + command.spec.name(),
                String.format(
                    Locale.ROOT,
                    "calls=%d,usec=%d,usec_per_call=%.2f,rejected_calls=%d,failed_calls=%d",
                    command.calls.sum(),
                    command.nanos.sum() / 1_000,
                    command.nanos.sum() / 1e3 / Math.max(1, command.calls.sum()),
                    command.rejectedCalls.sum(),
                    command.failedCalls.sum())));
  }

  private void errorStats(Lines out) {
    metrics.errors.forEach((code, count) -> out.add("errorstat_" + code, "count=" + count));
  }

  /** The number includes the keys of other users, so it takes the level of the cluster's status. */
  private void keyspace(Viewer client, Lines out) {
    long keys = client.mayObserve ? host.keys().getAsLong() : 0;
    if (keys > 0) {
      out.add("db0", "keys=" + keys + ",expires=0,avg_ttl=0");
    }
  }
}
