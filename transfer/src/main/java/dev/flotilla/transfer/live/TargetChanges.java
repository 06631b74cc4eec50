package dev.flotilla.transfer.live;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisReplies;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names the keys that others change in the target after they were compared. It uses client
 * tracking, which needs no setting, and which leaves out the copy's own writes. Tracking names no
 * database, so all keys are reported in database 0.
 */
final class TargetChanges implements AutoCloseable {
  /** Behind a proxy, it takes some attempts until both connections reach the same balancer. */
  private static final int MAX_CONNECTS = 32;

  private static final Pattern UNREPORTED = Pattern.compile("swapdb");

  private final CopyTarget target;
  private final RedisEndpoint server;
  private final RedisScope scope;
  private @Nullable ChangeSubscription subscription;
  private long connection;
  private long evictedKeys;
  private CommandCounters counters = new CommandCounters(Map.of());

  TargetChanges(CopyTarget target, RedisScope scope) {
    this.target = target;
    this.server = target.server();
    this.scope = scope;
  }

  /** Returns false if the target does not offer tracking. */
  boolean subscribe(long maxBytes) {
    close();
    server.close(); // ends the earlier tracking
    String process = server.info().get("run_id");
    connection = server.connections();
    evictedKeys = target.evictedKeys();
    counters = CommandCounters.of(server);
    for (int attempt = 0; attempt < MAX_CONNECTS; attempt++) {
      RedisLink link = server.connect();
      try {
        if (Objects.equals(process, RedisReplies.infoFields(link.ask("INFO")).get("run_id"))) {
          if (redirectTo(link)) {
            subscription = new ChangeSubscription(link, maxBytes, this::parse);
          }
          break;
        }
      } finally {
        if (subscription == null) {
          link.close();
        }
      }
    }
    return subscription != null;
  }

  private boolean redirectTo(RedisLink link) {
    return link.ask("CLIENT", "ID") instanceof Reply.Int id
        && link.ask("SUBSCRIBE", "__redis__:invalidate") instanceof Reply.Array
        && server.ask("CLIENT", "TRACKING", "ON", "REDIRECT", id.value(), "BCAST", "NOLOOP")
            instanceof Reply.Status;
  }

  private void parse(List<? extends Reply> message, ChangeBatch batch) {
    if (message.getLast() instanceof Reply.Array names && !names.items().isEmpty()) {
      RedisReplies.strings(names).stream()
          .filter(scope::hasName)
          .forEach(name -> batch.add(new DatabaseKey(0, name), false, false));
    } else if (!target.isOurs()) {
      // Flotilla names each key of a flush. It sends this message whenever its watch is late.
      batch.loss = "The target was flushed";
    }
  }

  /** After a batch with a loss, all batches are empty until the next subscription. */
  ChangeBatch take() throws InterruptedException {
    ChangeSubscription open = subscription;
    if (open == null) {
      return new ChangeBatch(0);
    }
    String loss = target.isOurs() ? null : unreportedChange();
    server.ask("PING"); // keeps the tracking connection from a timeout, and shows if it is broken
    if (!open.catchUp() || server.connections() != connection) {
      loss = "The connection to " + target.name() + " was lost";
    }
    ChangeBatch batch = open.take();
    batch.loss = loss == null ? batch.loss : loss;
    if (batch.loss != null) {
      close();
    }
    return batch;
  }

  private @Nullable String unreportedChange() {
    if (target.evictedKeys() != evictedKeys) {
      return "The target has evicted keys";
    }
    CommandCounters before = counters;
    counters = CommandCounters.of(server);
    return counters
        .ranSince(before, UNREPORTED)
        .map(command -> "The target has run " + command)
        .orElse(null);
  }

  @Override
  public void close() {
    if (subscription != null) {
      subscription.close();
      subscription = null;
    }
  }
}
