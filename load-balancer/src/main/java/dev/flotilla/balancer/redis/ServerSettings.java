package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.FAST;
import static dev.flotilla.redis.command.CommandFlag.LOADING;
import static dev.flotilla.redis.command.CommandFlag.NOSCRIPT;
import static dev.flotilla.redis.command.CommandFlag.RUNS_LOCALLY;
import static dev.flotilla.redis.command.CommandFlag.STALE;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.balancer.info.MemoryInfo;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.command.MultiRule;
import dev.flotilla.redis.command.Pops;
import dev.flotilla.redis.engine.RedisEngine;
import dev.flotilla.redis.pubsub.EventFlags;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.tracking.TrackedKeys;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Implements CONFIG, ROLE, LASTSAVE, WAIT and WAITAOF, which describe the cluster's settings and
 * durability in Redis's terms.
 */
final class ServerSettings {
  private static final String MAX_MEMORY = "maxmemory";
  private static final String POLICY = "maxmemory-policy";
  private static final String TRACKED_KEYS = "tracking-table-max-keys";

  private final RedisHost host;
  private final RedisClients clients;
  private final Supplier<RedisEngine> engine;
  private final MemoryInfo memory;
  private final SlowLogCommands slowLog;
  private final SortedMap<String, String> settings = new TreeMap<>();

  ServerSettings(
      RedisHost host,
      RedisClients clients,
      SlowLogCommands slowLog,
      Supplier<RedisEngine> engine,
      MemoryInfo memory,
      int port) {
    this.memory = memory;
    this.engine = engine;
    this.slowLog = slowLog;
    this.host = host;
    this.clients = clients;
    settings.put("appendfsync", "always");
    settings.put("appendonly", "yes");
    settings.put("cluster-enabled", "no");
    settings.put("databases", Integer.toString(CommandContext.DATABASES));
    settings.put("hll-sparse-max-bytes", "3000");
    settings.put("maxclients", Integer.toString(clients.maxConnections()));
    settings.put(MAX_MEMORY, "0");
    settings.put(POLICY, "noeviction");
    settings.put(NotificationConfig.NAME, EventFlags.DEFAULT.text());
    settings.put("port", Integer.toString(port));

    settings.put("save", "");
    settings.put("timeout", "0");
  }

  void register(LocalCommands api) {
    api.table().group(CommandGroup.SERVER).container("CONFIG", "Reads settings.");
    api.define(
            "CONFIG|GET parameter [parameter ...]", "Returns the settings that libraries ask for.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE)
        .runs((client, args) -> get(client, args.subList(2, args.size())));
    api.define(
            "CONFIG|SET parameter value [parameter value ...]",
            "Changes notify-keyspace-events, tracking-table-max-keys or the settings of the slow log. Other settings accept only their current value.")
        .traits(ADMIN, NOSCRIPT, LOADING, STALE)
        .traits(new MultiRule(MultiRule.Kind.AFTER_KEYS, ServerSettings::namesEvents))
        .runsAsync((client, args) -> set(client, args.subList(2, args.size())));
    api.define("ROLE", "Reports a master without replicas, because every balancer accepts writes.")
        .traits(NOSCRIPT, LOADING, STALE, FAST)
        .runs((_, _) -> Reply.array(Reply.bulk("master"), Reply.ZERO, Reply.EMPTY_ARRAY));
    // LASTSAVE, WAIT and WAITAOF are data commands rather than local ones, so that scripts can call
    // them.
    api.table()
        .define(
            "LASTSAVE", "Returns the current time, because every acknowledged write is on disk.")
        .traits(LOADING, STALE, FAST)
        .runs((context, _) -> Reply.integer(context.now() / 1_000));
    api.table().group(CommandGroup.GENERIC);
    api.table()
        .define(
            "WAITAOF numlocal numreplicas timeout",
            "Immediately returns 1 and the result of WAIT, because a majority has each acknowledged write on disk.")
        .traits(RUNS_LOCALLY)
        .runs((_, args) -> waitAofReply(args));
    api.table()
        .define(
            "WAIT numreplicas timeout",
            "Immediately returns the minimum number of followers that have each acknowledged write.")
        .traits(RUNS_LOCALLY)
        .runs((_, args) -> waitReply(args));
  }

  private static boolean namesEvents(List<ByteString> args) {
    return args.stream().anyMatch(arg -> Arguments.is(arg, NotificationConfig.NAME));
  }

  /** Returns the settings that CONFIG SET cannot change. */
  private SortedMap<String, String> fixedSettings() {
    SortedMap<String, String> fixed = new TreeMap<>(settings);
    fixed.put(
        "proto-max-bulk-len",
        Integer.toString(
            Math.max(host.admission().maxValueBytes(), engine.get().valueSizes().maxBytes())));
    return fixed;
  }

  private Reply get(RedisClient client, List<ByteString> patterns) {
    SortedMap<String, String> all = fixedSettings();
    all.putAll(slowLog.settings());
    all.put(TRACKED_KEYS, Long.toString(engine.get().trackedKeys().maxKeys()));
    SortedMap<String, String> found = new TreeMap<>();
    for (ByteString pattern : patterns) {
      Glob glob =
          Glob.of(
              ByteString.copyFromUtf8(
                  Arguments.pattern(pattern).toStringUtf8().toLowerCase(Locale.ROOT)));
      all.forEach((name, value) -> {
        if (glob.matches(ByteString.copyFromUtf8(name))) {
          found.put(name, value);
        }
      });
    }
    found.replace(MAX_MEMORY, maxMemory(client));
    found.replace(POLICY, host.evictionPolicy(client.session.database()));
    found.replace(NotificationConfig.NAME, engine.get().notifications().text());
    List<Reply> items = new ArrayList<>();
    found.forEach((name, value) -> items.addAll(List.of(Reply.bulk(name), Reply.bulk(value))));
    return Reply.map(items);
  }

  /** Returns the limit of the database's quota, or 0 if there is none that the user may see. */
  private String maxMemory(RedisClient client) {
    return Long.toString(
        memory.maxMemory(client.session.database(), client.identity.quotaVisibilityFilter()));
  }

  /**
   * Implements CONFIG SET. Setting a fixed parameter to its current value succeeds, because
   * applications apply their required settings at startup and fail if that is rejected.
   */
  private CompletableFuture<Reply> set(RedisClient client, List<ByteString> pairs) {
    ByteString events = null;
    long trackedKeys = engine.get().trackedKeys().maxKeys();
    if (pairs.size() % 2 != 0) {
      throw Errors.syntax();
    }
    Map<String, ByteString> slowLogSettings = new HashMap<>();
    for (int i = 0; i < pairs.size(); i += 2) {
      String name = pairs.get(i).toStringUtf8().toLowerCase(Locale.ROOT);
      if (slowLog.settings().containsKey(name)) {
        slowLogSettings.put(name, pairs.get(i + 1));
        continue;
      }
      if (name.equals(TRACKED_KEYS)) {
        trackedKeys =
            Arguments.integer(
                pairs.get(i + 1),
                0,
                Long.MAX_VALUE,
                failure(name, "argument must be an integer of 0 or more"));
        continue;
      }
      String fixed =
          name.equals(POLICY)
              ? host.evictionPolicy(client.session.database())
              : fixedSettings().get(name);
      if (fixed == null) {
        throw Errors.quoting(
            "ERR Unknown option or number of arguments for CONFIG SET - '", pairs.get(i), "'");
      }
      String requested = pairs.get(i + 1).toStringUtf8();
      if (name.equals(NotificationConfig.NAME)) {
        events = pairs.get(i + 1);
      } else if (!fixed.equalsIgnoreCase(requested)
          && !(name.equals(MAX_MEMORY) && requested.equals(maxMemory(client)))) {
        String value = name.equals(MAX_MEMORY) ? maxMemory(client) : fixed;
        throw new CommandError(failure(name, "it is fixed at '" + value + "' in Flotilla"));
      }
    }
    CompletableFuture<Reply> limitResult = limitTrackedKeys(client, trackedKeys);
    CompletableFuture<Reply> slowLogResult =
        slowLogSettings.isEmpty()
            ? CompletableFuture.completedFuture(Reply.OK)
            : slowLog.set(client, slowLogSettings);
    CompletableFuture<Reply> result =
        limitResult.thenCombine(slowLogResult, ServerSettings::firstError);
    return events == null
        ? result
        : result.thenCombine(
            NotificationConfig.set(clients, engine.get().notifications(), client, events),
            ServerSettings::firstError);
  }

  private static Reply firstError(Reply first, Reply second) {
    return first.equals(Reply.OK) ? second : first;
  }

  static String failure(String name, String reason) {
    return "ERR CONFIG SET failed (possibly related to argument '" + name + "') - " + reason;
  }

  private CompletableFuture<Reply> limitTrackedKeys(RedisClient client, long count) {
    TrackedKeys tracked = engine.get().trackedKeys();
    if (count == tracked.maxKeys()) {
      return CompletableFuture.completedFuture(Reply.OK);
    }
    if (!client.identity.hasPrivilege(Privilege.OPERATE)) {
      throw new CommandError(failure(TRACKED_KEYS, "a change needs the privilege operate"));
    }
    Permit permit = client.identity.permit();
    if (permit.audit().mustRejectActions()) {
      throw new CommandError("TRYAGAIN the audit log cannot be written");
    }
    permit.audit().logAdminAction(permit.caller(), "redis config set", TRACKED_KEYS + " " + count);
    if (!host.hasLevel9()) {
      tracked.setMaxKeys(count);
      return CompletableFuture.completedFuture(Reply.OK);
    }
    return CompletableFuture.completedFuture(Long.toString(count))
        .thenComposeAsync(engine.get().trackingLimit()::change, clients.engineLoop())
        .thenApply(answer ->
            answer instanceof KvAnswer.Failed failed ? EngineErrors.of(failed) : Reply.OK);
  }

  private Reply waitReply(List<ByteString> args) {
    var _ = Arguments.integer(args.get(1));
    // The timeout is only validated, with the parser of the blocking pop commands.
    var _ = Pops.parseTimeoutMillis(args.get(2));
    return guaranteedFollowers();
  }

  private Reply waitAofReply(List<ByteString> args) {
    var _ = Arguments.integer(args.get(1), 0, 1);
    var _ = Arguments.count(args.get(2));
    var _ = Pops.parseTimeoutMillis(args.get(3));
    return Reply.array(Reply.ONE, guaranteedFollowers());
  }

  /**
   * Returns the number of followers that are guaranteed to have each acknowledged write. A write is
   * acknowledged once a majority has it, and nothing is known about the other voters.
   */
  private Reply guaranteedFollowers() {
    return Reply.integer(
        host.router().groups().stream()
            .filter(group -> group.kind() == GroupKind.KV)
            .mapToLong(
                group -> group.members().stream().filter(GroupView.Member::voter).count() / 2)
            .min()
            .orElse(0));
  }
}
