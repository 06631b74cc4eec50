package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.access.Privilege;
import dev.flotilla.balancer.admission.Permit;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.redis.pubsub.EventFlags;
import dev.flotilla.redis.pubsub.NotificationSetting;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineErrors;
import dev.flotilla.redis.view.CommandError;
import java.util.concurrent.CompletableFuture;

/**
 * Implements {@code CONFIG SET notify-keyspace-events}, which applies to the whole cluster. A
 * change requires the privilege {@code OPERATE}.
 */
final class NotificationConfig {

  static final String NAME = "notify-keyspace-events";

  private NotificationConfig() {}

  /**
   * Sets the event classes. If they are already enabled, the command succeeds without any
   * privilege, because some applications send it at every start, and fail if it is rejected.
   */
  static CompletableFuture<Reply> set(
      RedisClients clients, NotificationSetting setting, RedisClient client, ByteString value) {

    EventFlags requested = EventFlags.parse(value.toStringUtf8());
    if (requested == null) {
      throw failure(
          value.toStringUtf8().contains("m")
              ? "Flotilla sends no events for reads, so leave out the letter 'm'"
              : "Invalid event class character. Use 'Ag$lshzxeKEtdn'.");
    }

    boolean mayChange = client.identity.hasPrivilege(Privilege.OPERATE);
    if (setting.isSetTo(requested) || (!mayChange && setting.covers(requested))) {
      return CompletableFuture.completedFuture(Reply.OK);
    }

    Permit permit = client.identity.permit();
    if (!mayChange) {
      // Audit the attempt as a denied write of the key that stores the setting.
      client.connection.onDenied(NotificationSetting.KEY, /* write= */ true);
      throw failure("it is '" + setting.text() + "', and a change needs the privilege operate");
    }
    if (permit.audit().mustRejectActions()) {
      throw new CommandError("TRYAGAIN the audit log cannot be written");
    }
    permit
        .audit()
        .logAdminAction(permit.caller(), "redis config set", NAME + " " + requested.text());
    return CompletableFuture.completedFuture(requested)
        .thenComposeAsync(setting::change, clients.engineLoop())
        .thenApply(answer ->
            answer instanceof KvAnswer.Failed failed ? EngineErrors.of(failed) : Reply.OK);
  }

  private static CommandError failure(String reason) {
    return new CommandError(ServerSettings.failure(NAME, reason));
  }
}
