package dev.flotilla.transfer.live;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisReplies;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reports the keys that other clients change in the target of a live Redis migration, after they
 * were compared. Uses client tracking, which needs no server configuration and omits the
 * migration's own writes. Tracking is enabled on the main connection, which makes those writes, and
 * its messages are redirected to a second connection. Invalidation messages carry no database
 * number, so all keys are reported in database 0.
 */
final class TargetChanges implements AutoCloseable {
  /**
   * The limit on connection attempts. Behind a proxy, it may take several before both connections
   * reach the same balancer.
   */
  private static final int MAX_CONNECT_ATTEMPTS = 32;

  private static final Pattern UNREPORTED_COMMANDS = Pattern.compile("swapdb");

  private static final String WATCH_STARTS_FIELD = "flotilla_tracking_starts";
  private static final String MISSED_INVALIDATIONS =
      "This cluster may have changed without an invalidation";

  private final CopyTarget target;
  private final RedisEndpoint server;
  private final RedisScope scope;
  private @Nullable ChangeSubscription subscription;

  /** How often the main connection had been opened when tracking began. A reconnect ends it. */
  private long connection;

  private long evictedKeys;

  /**
   * A Flotilla balancer derives its invalidations from a watch on the cluster's key changes, and
   * may lose some when that watch restarts. This field is the watch's start count when tracking
   * began, or null for Redis and for a balancer of release 0.5.
   */
  private volatile @Nullable String watchStarts;

  /** The target's call counts, which reveal commands that change keys without an invalidation. */
  private CommandCounters counters = new CommandCounters(Map.of());

  TargetChanges(CopyTarget target, RedisScope scope) {
    this.target = target;
    this.server = target.server();
    this.scope = scope;
  }

  /** Starts tracking, and returns false if the target does not support it. */
  boolean subscribe(long maxBytes) {
    close();
    server.close(); // an interrupted attempt may have turned tracking on
    String runId = server.info().get("run_id");
    connection = server.connections();
    evictedKeys = target.evictedKeys();
    counters = CommandCounters.of(server);
    for (int attempt = 0; attempt < MAX_CONNECT_ATTEMPTS; attempt++) {
      RedisLink link = server.connect();
      try {
        if (Objects.equals(runId, RedisReplies.infoFields(link.tryCall("INFO")).get("run_id"))) {
          if (redirectTo(link)) {
            watchStarts = target.isFlotilla() ? statistics().get(WATCH_STARTS_FIELD) : null;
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
    return link.tryCall("CLIENT", "ID") instanceof Reply.Int id
        && link.tryCall("SUBSCRIBE", "__redis__:invalidate") instanceof Reply.Array
        && server.tryCall("CLIENT", "TRACKING", "ON", "REDIRECT", id.value(), "BCAST", "NOLOOP")
            instanceof Reply.Status;
  }

  private void parse(List<? extends Reply> message, ChangeBatch batch) {
    if (message.getLast() instanceof Reply.Array names && !names.items().isEmpty()) {
      // An invalidation does not say how the key changed, so the flags report neither an expiry nor
      // a mere append to a stream.
      RedisReplies.strings(names).stream()
          .filter(scope::includesName)
          .forEach(name ->
              batch.add(
                  new DatabaseKey(0, name),
                  /* isAutomatic= */ false,
                  /* keepsOldEntries= */ false));
    } else if (watchStarts == null) {
      // An invalidation without keys means that any key may have changed, as after a flush. A
      // Flotilla balancer also sends one when its watch merely lags, so it is ignored if
      // watchStarts is known, from which missedInvalidations() detects real losses.
      batch.lossReason = target.isFlotilla() ? MISSED_INVALIDATIONS : "The target was flushed";
    }
  }

  /**
   * Returns the changes since the previous call. After a batch that reports missed changes (a loss
   * reason), all batches are empty until the next subscription.
   *
   * @param upToNow whether to throw a retryable {@link OutageException} if a Flotilla target
   *     reports that its invalidations lag behind its writes
   */
  ChangeBatch take(boolean upToNow) throws InterruptedException {
    ChangeSubscription active = subscription;
    if (active == null) {
      return new ChangeBatch(0);
    }
    String lossReason = target.isFlotilla() ? missedInvalidations(upToNow) : unreportedChange();
    // The PING prevents an idle timeout of the tracking connection, and detects if it is broken.
    server.tryCall("PING");
    if (server.connections() != connection || !active.catchUp()) {
      lossReason = "The connection to " + target.name() + " was lost";
    }
    ChangeBatch batch = active.take();
    batch.lossReason = lossReason == null ? batch.lossReason : lossReason;
    if (batch.lossReason != null) {
      close();
    }
    return batch;
  }

  private Map<String, String> statistics() {
    return RedisReplies.infoFields(server.tryCall("INFO", "stats"));
  }

  private @Nullable String missedInvalidations(boolean upToNow) {
    Map<String, String> stats = statistics();
    if (server.connections() != connection
        || !Objects.equals(watchStarts, stats.get(WATCH_STARTS_FIELD))) {
      return MISSED_INVALIDATIONS;
    }
    if (upToNow && "0".equals(stats.get("flotilla_tracking_current"))) {
      throw new OutageException(server + " is late with its invalidations", null);
    }
    return null;
  }

  private @Nullable String unreportedChange() {
    if (target.evictedKeys() != evictedKeys) {
      return "The target has evicted keys";
    }
    CommandCounters before = counters;
    counters = CommandCounters.of(server);
    return counters
        .findCommandSince(before, UNREPORTED_COMMANDS)
        .map(command -> "The target has run " + command)
        .orElse(null);
  }

  @Override
  public void close() {
    if (subscription != null) {
      subscription.close();
      subscription = null;
      server.close(); // ends the tracking
    }
  }
}
