package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.ADMIN;
import static dev.flotilla.redis.command.CommandFlag.RUNS_WHILE_SUBSCRIBED;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.operations.RefusedChange;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.proto.control.v1.SentinelMaster;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.pubsub.PubSubCommands;
import dev.flotilla.redis.resp.RedisRelease;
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
 * Implements the Redis Sentinel protocol, with which clients discover the balancer that serves a
 * master name. Only FAILOVER contacts the cluster, so discovery works during Raft elections.
 */
final class SentinelCommands {
  private static final List<String> UNSUPPORTED_SUBCOMMANDS =
      List.of("MONITOR", "REMOVE", "SET", "RESET", "CONFIG", "FLUSHCONFIG");

  private final RedisClients clients;

  private final BalancerMembership membership;

  private final SentinelReplies replies;

  private final LocalCommands api = new LocalCommands(CommandTable.builder());

  private SentinelCommands(RedisClients clients, BalancerMembership membership) {
    this.clients = clients;
    this.membership = membership;
    this.replies = new SentinelReplies(membership);
  }

  /** Starts publishing Sentinel events to subscribers, and returns the port's commands. */
  static LocalCommands start(RedisClients clients, BalancerMembership membership) {
    SentinelCommands commands = new SentinelCommands(clients, membership);
    commands.registerConnection();
    new SentinelEvents(clients, membership).start(commands.api);
    commands.registerDiscovery();

    return commands.api;
  }

  /**
   * Returns the error with which the command is rejected, or null if it may run. Admin commands
   * need a login even if the port serves anonymous clients.
   */
  static @Nullable Reply rejectionReason(
      RedisClient client, CommandSpec spec, List<ByteString> args) {
    boolean needsLogin = spec.has(CommandFlag.ADMIN);
    if (!(needsLogin ? client.identity.isAuthenticated() : client.identity.mayUsePort())) {
      return spec.has(CommandFlag.NO_AUTH) ? null : client.identity.authError();
    }
    return isResp2Subscriber(client) ? PubSubCommands.replyWhileSubscribed(spec, args) : null;
  }

  private static boolean isResp2Subscriber(RedisClient client) {
    return client.isSubscriber() && client.version == RespVersion.RESP2;
  }

  private void registerConnection() {
    new ClientCommands(clients).registerCommon(api);
    new TrackingCommands(clients).register(api);
    ConnectionCommands.registerHandshake(api);
    api.define("PING [message]", "Returns PONG, or the message.")
        .traits(RUNS_WHILE_SUBSCRIBED)
        .runs(SentinelCommands::ping);
    ConnectionCommands.registerAcl(api);
    api.define("INFO [section [section ...]]", "Describes this Sentinel.").runs(this::info);
    api.define("ROLE", "Returns the master names.")
        .runs((_, _) ->
            Reply.array(Reply.bulk("sentinel"), SentinelReplies.bulkArray(replies.masterNames())));
  }

  private static Reply ping(RedisClient client, List<ByteString> args) {
    Reply pong = ConnectionCommands.ping(args);
    return isResp2Subscriber(client)
        ? Reply.array(Reply.bulk("pong"), args.size() == 1 ? Reply.EMPTY_BULK : pong)
        : pong;
  }

  private Reply info(RedisClient client, List<ByteString> args) {
    BalancerRecord self = membership.self();
    List<String> server =
        new ArrayList<>(
            List.of(
                "redis_version:" + RedisRelease.TEXT,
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
    List<String> requested = args.stream().skip(1).map(Arguments::keyword).toList();
    if (!requested.isEmpty()
        && Collections.disjoint(requested, List.of("ALL", "EVERYTHING", "DEFAULT"))) {
      sections.keySet().removeIf(title -> !requested.contains(title.toUpperCase(Locale.ROOT)));
    }
    StringJoiner text = new StringJoiner("\r\n");
    sections.forEach(
        (title, lines) -> text.add("# " + title + "\r\n" + String.join("\r\n", lines) + "\r\n"));
    return Reply.text(text.toString());
  }

  private void registerDiscovery() {
    api.table()
        .group(CommandGroup.SERVER)
        .container("SENTINEL", "Finds the balancer for a master name.");
    // Valkey's clients say "primary" where Redis's say "master".
    for (String subcommandName : List.of("MASTER", "PRIMARY")) {
      api.define(
              "SENTINEL|GET-" + subcommandName + "-ADDR-BY-NAME name",
              "Returns the host and the port of a master.")
          .runs(this::address);
      addByName(subcommandName, "Describes a master.", replies::master);
    }
    for (String subcommandName : List.of("MASTERS", "PRIMARIES")) {
      api.define("SENTINEL|" + subcommandName, "Describes all masters.")
          .runs(
              (_, _) -> Reply.array(replies.masterNames().stream().map(replies::master).toList()));
    }
    // The balancer's separate port for stale reads is not listed as a replica, because Redisson
    // would silently read from it.
    for (String subcommandName : List.of("REPLICAS", "SLAVES")) {
      addByName(subcommandName, "Returns no replicas.", _ -> Reply.EMPTY_ARRAY);
    }
    addByName("SENTINELS", "Describes the other live balancers.", replies::sentinels);
    addByName("CKQUORUM", "Checks that a failover can be decided.", replies::checkQuorum);
    api.define("SENTINEL|MYID", "Returns the id of this process.")
        .runs((_, _) -> Reply.bulk(membership.self().getRunId()));
    api.define("SENTINEL|FAILOVER name [COORDINATED]", "Moves the name to the next balancer.")
        .traits(ADMIN)
        .runsAsync(this::failOver);
    for (String subcommandName : UNSUPPORTED_SUBCOMMANDS) {
      api.define("SENTINEL|" + subcommandName, "Is refused.")
          .arity(-2)
          .runs((_, _) ->
              Reply.error(
                  "ERR the cluster file configures this Sentinel; see balancer.sentinel-masters"));
    }
  }

  private void addByName(String subcommand, String summary, Function<String, Reply> reply) {
    api.define("SENTINEL|" + subcommand + " name", summary)
        .runs((_, args) -> reply.apply(requireKnownMaster(args)));
  }

  private String requireKnownMaster(List<ByteString> args) {
    String name = args.get(2).toStringUtf8();
    if (!replies.masterNames().contains(name)) {
      throw new CommandError("ERR No such master with that name");
    }
    return name;
  }

  private Reply address(RedisClient client, List<ByteString> args) {
    String name = args.get(2).toStringUtf8();
    if (!replies.masterNames().contains(name)) {
      return Reply.NULL_ARRAY;
    }
    SentinelMaster master = membership.master(name);
    // Lets a client that subscribes later be notified of a failover in between.
    client.sentinelSubscriptions().recordReportedMaster(name, master);
    return SentinelReplies.bulkArray(SentinelReplies.hostAndPort(master.getRedis()));
  }

  private CompletableFuture<Reply> failOver(RedisClient client, List<ByteString> args) {
    Permit permit = client.identity.permit();
    if (!client.identity.hasPrivilege(Privilege.OPERATE)) {
      permit.audit().logDenial(permit.caller(), "redis sentinel failover", List.of());
      throw new CommandError(
          "NOPERM this user has no permissions to run the 'sentinel|failover' command");
    }
    if (args.size() > 4 || (args.size() == 4 && !Arguments.is(args.get(3), "COORDINATED"))) {
      throw Errors.syntax();
    }
    String name = requireKnownMaster(args);
    if (permit.audit().mustRejectActions()) {
      throw new CommandError("TRYAGAIN the audit log cannot be written");
    }
    return membership
        .failOver(name)
        .handle((_, failure) -> {
          String outcome =
              failure == null
                  ? "moved to " + membership.master(name).getBalancer()
                  : errorOf(failure);
          permit
              .audit()
              .logAdminAction(permit.caller(), "redis sentinel failover " + name, outcome);
          return failure == null ? Reply.OK : Reply.error(outcome);
        });
  }

  private static String errorOf(Throwable failure) {
    Throwable cause = Objects.requireNonNullElse(failure.getCause(), failure);
    return (cause instanceof RefusedChange ? "NOGOODSLAVE " : "ERR the failover is not confirmed: ")
        + cause.getMessage();
  }
}
