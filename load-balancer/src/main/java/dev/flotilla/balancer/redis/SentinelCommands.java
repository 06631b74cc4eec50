package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Level;
import dev.flotilla.balancer.gate.Permit;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.proto.control.v1.SentinelMaster;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.CommandError;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements the Redis Sentinel protocol, with which clients discover the balancer that currently
 * serves a master name. Only FAILOVER contacts the cluster, so discovery keeps working during Raft
 * elections.
 */
final class SentinelCommands {
  private static final List<String> RECONFIGURATIONS =
      List.of("MONITOR", "REMOVE", "SET", "RESET", "CONFIG", "FLUSHCONFIG");

  private final RedisClients clients;
  private final BalancerMembership membership;
  private final SentinelReplies replies;
  private final LocalCommands local = new LocalCommands(CommandTable.builder());

  private SentinelCommands(RedisClients clients, BalancerMembership membership) {
    this.clients = clients;
    this.membership = membership;
    this.replies = new SentinelReplies(membership);
  }

  /** Starts publishing Sentinel events to subscribers, and returns the port's commands. */
  static LocalCommands start(RedisClients clients, BalancerMembership membership) {
    SentinelCommands commands = new SentinelCommands(clients, membership);
    commands.registerConnection();
    new SentinelEvents(clients, membership).start(commands.local);
    commands.registerDiscovery();

    return commands.local;
  }

  /** Returns the error with which the command is rejected, or null if it may run. */
  static @Nullable Reply refusal(RedisClient client, CommandSpec spec, List<ByteString> words) {
    boolean needsLogin = spec.has(CommandFlag.ADMIN);
    if (!(needsLogin ? client.identity.isAuthenticated() : client.identity.isAdmitted())) {
      return spec.has(CommandFlag.NO_AUTH) ? null : client.identity.refusal();
    }
    return isResp2Subscriber(client) ? PubSubCommands.whileSubscribed(spec, words) : null;
  }

  private static boolean isResp2Subscriber(RedisClient client) {
    return client.isSubscriber() && client.version == RespVersion.RESP2;
  }

  private void registerConnection() {
    new ClientCommands(clients).registerCommon(local);
    ConnectionCommands.registerHandshake(local);
    local.add(
        "PING [message]",
        -1,
        "Returns PONG, or the message.",
        SentinelCommands::ping,
        CommandFlag.RUNS_WHILE_SUBSCRIBED);
    local.table().group(CommandGroup.SERVER);
    local.add("INFO [section [section ...]]", -1, "Describes this Sentinel.", this::info);
    local.add(
        "ROLE",
        1,
        "Returns the master names.",
        (_, _) -> Reply.array(Reply.bulk("sentinel"), SentinelReplies.texts(replies.names())));
  }

  private static Reply ping(RedisClient client, List<ByteString> words) {
    Reply pong = ConnectionCommands.ping(words);
    return isResp2Subscriber(client)
        ? Reply.array(Reply.bulk("pong"), words.size() == 1 ? Reply.EMPTY_BULK : pong)
        : pong;
  }

  private Reply info(RedisClient client, List<ByteString> words) {
    BalancerRecord self = membership.self();
    List<String> server =
        new ArrayList<>(
            List.of(
                "redis_version:" + clients.release().text,
                "redis_mode:sentinel",
                "run_id:" + self.getRunId(),
                "tcp_port:" + SentinelReplies.hostAndPort(self.getRedisSentinel()).getLast()));
    Map<String, List<String>> sections = new LinkedHashMap<>();
    sections.put("Server", server);
    if (client.identity.isAuthenticated()) {
      server.add("flotilla_version:" + clients.host().version());
      server.add("uptime_in_seconds:" + TimeUnit.NANOSECONDS.toSeconds(clients.uptimeNanos()));
      sections.put(
          "Clients",
          List.of(
              "connected_clients:" + clients.metrics().connections.get(),
              "maxclients:" + clients.maxConnections()));
    }
    sections.put("Sentinel", replies.info());
    List<String> asked = words.stream().skip(1).map(Arguments::keyword).toList();
    if (!asked.isEmpty() && Collections.disjoint(asked, List.of("ALL", "EVERYTHING", "DEFAULT"))) {
      sections.keySet().removeIf(title -> !asked.contains(title.toUpperCase(Locale.ROOT)));
    }
    StringJoiner text = new StringJoiner("\r\n");
    sections.forEach(
        (title, lines) -> text.add("# " + title + "\r\n" + String.join("\r\n", lines) + "\r\n"));
    return Reply.text(text.toString());
  }

  private void registerDiscovery() {
    local
        .table()
        .group(CommandGroup.SERVER)
        .container("SENTINEL", "Finds the balancer for a master name.");
    // Valkey's clients say "primary" where Redis's say "master".
    for (String word : List.of("MASTER", "PRIMARY")) {
      local.add(
          "SENTINEL|GET-" + word + "-ADDR-BY-NAME name",
          3,
          "Returns the host and the port of a master.",
          this::address);
      addByName(word, "Describes a master.", replies::master);
    }
    for (String word : List.of("MASTERS", "PRIMARIES")) {
      local.add(
          "SENTINEL|" + word,
          2,
          "Describes all masters.",
          (_, _) -> Reply.array(names().stream().map(replies::master).toList()));
    }
    // The port for stale reads is not listed as a replica, because Redisson would silently read
    // from it.
    for (String word : List.of("REPLICAS", "SLAVES")) {
      addByName(word, "Returns no replicas.", _ -> Reply.EMPTY_ARRAY);
    }
    addByName("SENTINELS", "Describes the other live balancers.", replies::sentinels);
    addByName("CKQUORUM", "Checks that a failover can be decided.", replies::checkQuorum);
    local.add(
        "SENTINEL|MYID",
        2,
        "Returns the id of this process.",
        (_, _) -> Reply.bulk(membership.self().getRunId()));
    local.addWaiting(
        "SENTINEL|FAILOVER name [COORDINATED]",
        -3,
        "Moves the name to the next balancer.",
        this::failOver,
        CommandFlag.ADMIN);
    for (String word : RECONFIGURATIONS) {
      local.add(
          "SENTINEL|" + word,
          -2,
          "Is refused.",
          (_, _) ->
              Reply.error(
                  "ERR the cluster file configures this Sentinel; see balancer.sentinel-masters"));
    }
  }

  private void addByName(String subcommand, String summary, Function<String, Reply> reply) {
    local.add(
        "SENTINEL|" + subcommand + " name",
        3,
        summary,
        (_, words) -> reply.apply(knownName(words)));
  }

  /**
   * Returns the master names. This fails below the feature level (the cluster-wide version) of
   * release 0.6, where balancers do not register and so cannot agree on a master.
   */
  private List<String> names() {
    if (!clients.host().hasLevel(Levels.V0_6)) {
      throw new CommandError(
          ((Reply.Failure) clients.host().levelError(Levels.V0_6)).text().toStringUtf8());
    }
    return replies.names();
  }

  private String knownName(List<ByteString> words) {
    String name = words.get(2).toStringUtf8();
    if (!names().contains(name)) {
      throw new CommandError("ERR No such master with that name");
    }
    return name;
  }

  private Reply address(RedisClient client, List<ByteString> words) {
    String name = words.get(2).toStringUtf8();
    if (!names().contains(name)) {
      return Reply.NULL_ARRAY;
    }
    SentinelMaster master = membership.master(name);
    client.sentinelSubscriptions().noteAnswer(name, master);
    return SentinelReplies.texts(SentinelReplies.hostAndPort(master.getRedis()));
  }

  private CompletableFuture<Reply> failOver(RedisClient client, List<ByteString> words) {
    Permit permit = client.identity.permit();
    if (!client.identity.has(Level.OPERATE)) {
      permit.audit().denied(permit.caller(), "redis sentinel failover", List.of());
      throw new CommandError(
          "NOPERM this user has no permissions to run the 'sentinel|failover' command");
    }
    if (words.size() > 4 || (words.size() == 4 && !Arguments.is(words.get(3), "COORDINATED"))) {
      throw Errors.syntax();
    }
    String name = knownName(words);
    if (permit.audit().refuses()) {
      throw new CommandError("TRYAGAIN the audit log cannot be written");
    }
    return membership
        .failOver(name)
        .handle((_, failure) -> {
          String outcome =
              failure == null
                  ? "moved to " + membership.master(name).getBalancer()
                  : errorOf(failure);
          permit.audit().admin(permit.caller(), "redis sentinel failover " + name, outcome);
          return failure == null ? Reply.OK : Reply.error(outcome);
        });
  }

  private static String errorOf(Throwable failure) {
    Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
    return (cause instanceof RefusedChange ? "NOGOODSLAVE " : "ERR the failover is not confirmed: ")
        + cause.getMessage();
  }
}
