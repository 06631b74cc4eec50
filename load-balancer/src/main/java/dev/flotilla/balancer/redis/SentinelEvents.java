package dev.flotilla.balancer.redis;

import static dev.flotilla.redis.command.CommandFlag.RUNS_WHILE_SUBSCRIBED;

import com.google.protobuf.ByteString;
import dev.flotilla.control.balancers.BalancerMembership;
import dev.flotilla.control.balancers.BalancerMembership.MasterSwitch;
import dev.flotilla.proto.control.v1.BalancerRecord;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Publishes Redis Sentinel events when a master name fails over to another balancer or a balancer
 * joins. This class also implements SUBSCRIBE and UNSUBSCRIBE for the Sentinel port.
 */
final class SentinelEvents {
  private final RedisClients clients;
  private final BalancerMembership membership;

  /** The master names that have failed over since this process started. */
  private final Set<String> failedOverNames = new ConcurrentSkipListSet<>();

  SentinelEvents(RedisClients clients, BalancerMembership membership) {
    this.clients = clients;
    this.membership = membership;
  }

  void start(LocalCommands api) {
    api.table().group(CommandGroup.PUBSUB);
    register(api, "", /* patterns= */ false);
    register(api, "P", /* patterns= */ true);
    membership.onSwitch(this::onMasterSwitch);
    membership.onJoin(this::onBalancerJoin);
  }

  private void register(LocalCommands api, String prefix, boolean patterns) {
    api.define(prefix + "SUBSCRIBE event [event ...]", "Receives events.")
        .traits(RUNS_WHILE_SUBSCRIBED)
        .runs((client, args) ->
            send(
                client,
                subscribe(client.sentinelSubscriptions(), patterns, args.subList(1, args.size()))));
    api.define(prefix + "UNSUBSCRIBE [event [event ...]]", "Ends subscriptions.")
        .traits(RUNS_WHILE_SUBSCRIBED)
        .runs((client, args) ->
            send(
                client,
                client
                    .sentinelSubscriptions()
                    .unsubscribe(patterns, args.subList(1, args.size()))));
  }

  private List<Reply> subscribe(
      SentinelSubscriptions subscriptions, boolean patterns, List<ByteString> names) {
    boolean isFirst = !subscriptions.counts().hasAny();
    List<Reply> pushes = new ArrayList<>(subscriptions.subscribe(patterns, names));
    // Report any failover since this connection looked up the master.
    pushes.addAll(subscriptions.missedSwitchMessages(membership::master));
    if (isFirst) {
      // Lettuce looks up the master again only after an event, so it would miss a failover that
      // happened while it was disconnected. Send one for each name that has failed over.
      failedOverNames.forEach(name ->
          pushes.addAll(subscriptions.messages("+reset-master", "master " + describe(name))));
    }
    return pushes;
  }

  /** Pushes all messages but the last, and returns the last as the command's single reply. */
  private static Reply send(RedisClient client, List<Reply> pushes) {
    pushes.subList(0, pushes.size() - 1).forEach(client.connection::push);
    return pushes.getLast();
  }

  private void onMasterSwitch(MasterSwitch change) {
    failedOverNames.add(change.name());
    publish(subscriptions -> subscriptions.messages(change));
    BalancerRecord self = membership.self();
    // If an operator's (forced) failover took this balancer's last master name, disconnect its
    // clients once the other Sentinels have had time to learn the new master.
    if (change.to().getForced()
        && change.from().getRunId().equals(self.getRunId())
        && membership.roster().mastersOf(self).isEmpty()) {
      var _ =
          clients
              .engineLoop()
              .eventLoop
              .schedule(this::drain, BalancerMembership.PROPAGATION_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Gracefully closes the main port's connections, because most client libraries query a Sentinel
   * again only when their connection closes.
   */
  private void drain() {
    var _ =
        clients.forEach(connection -> {
          if (connection.client().port == PortKind.MAIN) {
            connection.drainAndClose(null);
          }
        });
  }

  private void onBalancerJoin(BalancerRecord other) {
    // Announce the new Sentinel for each master name that both balancers offer to serve.
    for (String name : membership.self().getMastersList()) {
      if (other.getMastersList().contains(name)) {
        String text =
            "sentinel %s %s @ %s"
                .formatted(
                    other.getRunId(),
                    SentinelReplies.eventAddress(other.getRedisSentinel()),
                    describe(name));
        publish(subscriptions -> subscriptions.messages("+sentinel", text));
      }
    }
  }

  private String describe(String master) {
    return master + " " + SentinelReplies.eventAddress(membership.master(master).getRedis());
  }

  private void publish(Function<SentinelSubscriptions, List<Reply>> messages) {
    var _ =
        clients.forEach(connection -> {
          RedisClient client = connection.client();
          if (client.port == PortKind.SENTINEL && client.identity.mayUsePort()) {
            messages.apply(client.sentinelSubscriptions()).forEach(connection::push);
          }
        });
  }
}
