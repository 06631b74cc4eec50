package dev.flotilla.transfer.live;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisReplies;
import dev.flotilla.transfer.resp.RefusalException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ChangeFeed} for a live import from Redis. Subscribes to keyspace notifications, and
 * polls the command statistics to detect changes that send no notification.
 */
public final class RedisChanges implements ChangeFeed {
  private static final Pattern CHANNEL = Pattern.compile("__key(space|event)@(\\d{1,9})__:");
  private static final String SETTING = "notify-keyspace-events";

  /** The events that leave a stream's existing entries unchanged, or only trim the oldest. */
  private static final Pattern KEEPS_ENTRIES =
      Pattern.compile("xadd|xtrim|xgroup-.*|expire|persist");

  /**
   * The commands that change keys without a notification, or may have disabled notifications
   * temporarily. This includes all module commands, whose names contain a dot, except those of the
   * search module, which change no key.
   */
  private static final Pattern UNREPORTED =
      Pattern.compile(
          "(?i)flush(db|all)|swapdb|sflush|trimslots|debug|replicaof|slaveof|failover|pfdebug|vadd"
              + "|config\\|(set|resetstat)|cluster\\|(reset|flushslot|setslot|failover|replicate)"
              + "|(?!_?ft\\.|search\\.).*\\..*");

  private final RedisEndpoint source;
  private final RedisScope scope;
  private final boolean isSaidToNotify;
  private @Nullable ChangeSubscription subscription;
  private long maxBytes;
  private long failovers;
  private boolean readsStatistics = true;

  /**
   * The key of the previous event if that event was {@code hexpired}. A {@code del} that follows it
   * is caused by expiry, not by a client.
   */
  private volatile @Nullable ByteString expiringHash;

  // Counted writes without any notification disprove the operator's assertion that notifications
  // are on.
  private boolean hasCountedWrites;
  private volatile boolean hasHeardOfWrites;
  private Evidence evidence = new Evidence(null, new CommandCounters(Map.of()), false, 0);

  /**
   * The server's settings and counters at one moment.
   *
   * @param flags the value of notify-keyspace-events, or null if the server hides it
   */
  private record Evidence(
      @Nullable String flags, CommandCounters counters, boolean isReplica, long writes) {}

  /**
   * Creates a feed.
   *
   * @param isSaidToNotify whether the operator asserts that notifications are enabled, for a source
   *     that hides the setting
   */
  public RedisChanges(RedisEndpoint source, RedisScope scope, boolean isSaidToNotify) {
    this.source = source;
    this.scope = scope;
    this.isSaidToNotify = isSaidToNotify;
  }

  /** Returns whether this value of notify-keyspace-events reports the changes of every type. */
  public static boolean areReported(String flags) {
    return (flags.contains("K") || flags.contains("E"))
        && (flags.contains("A") || "g$lshzt".chars().allMatch(flag -> flags.indexOf(flag) >= 0));
  }

  @Override
  public void subscribe(long maxBytes) {
    this.maxBytes = maxBytes;
    evidence = inspect(true);
    RedisLink link = source.connect();
    try {
      link.call("PSUBSCRIBE", "__key*@*__:*");
      subscription = new ChangeSubscription(link, maxBytes, this::parse);
      failovers = source.failovers();
    } catch (OutageException | RefusalException e) {
      link.close();
      throw e;
    }
  }

  private Evidence inspect(boolean asksSetting) {
    SourceState state = new SourceState(source.info(), 0);
    CommandCounters counters = CommandCounters.of(source);
    return new Evidence(
        asksSetting ? source.setting(SETTING) : null,
        counters,
        state.isReplica(),
        state.number("rdb_changes_since_last_save").orElse(0));
  }

  @Override
  public Optional<String> blindSpot() {
    String flags = evidence.flags();
    if (flags == null && !isSaidToNotify) {
      return Optional.of(
          "the source refuses CONFIG GET "
              + SETTING
              + ". If that setting has the letters EA, say so with --redis-notifies");
    }
    if (flags == null
        ? hasCountedWrites && !hasHeardOfWrites
        : !areReported(flags) || !flags.contains("A")) {
      return Optional.of("the source's " + SETTING + " lacks the letters EA");
    }
    if (evidence.isReplica()) {
      return Optional.of("the source is a replica, which reloads its keys without notifications");
    }
    return evidence.counters().calls().isEmpty()
        ? Optional.of("the source has no INFO COMMANDSTATS, which would show a flush")
        : Optional.empty();
  }

  @Override
  public ChangeBatch take(boolean upToNow) throws InterruptedException {
    // The batch is taken last, so that a failure of the calls before it loses nothing.
    ChangeSubscription open = Objects.requireNonNull(subscription);
    String loss;
    if (failovers == source.failovers() && open.catchUp()) {
      loss =
          readsStatistics && (blindSpot().isEmpty() || hasNewSetting()) ? unreportedChange() : null;
    } else {
      open.close();
      subscribe(maxBytes);
      loss = ChangeBatch.LOST;
    }
    ChangeBatch batch = open.take();
    batch.loss = loss == null ? batch.loss : loss;
    return batch;
  }

  @Override
  public void ignoreStatistics() {
    readsStatistics = false;
  }

  /**
   * Returns whether the notification setting has changed. CONFIG SET is not replicated, so an
   * operator may have to repeat it on a promoted replica.
   */
  private boolean hasNewSetting() {
    return evidence.flags() != null && !Objects.equals(evidence.flags(), source.setting(SETTING));
  }

  private @Nullable String unreportedChange() {
    Evidence before = evidence;
    evidence = inspect(before.flags() != null);
    hasCountedWrites |= evidence.writes() > before.writes();
    if (!Objects.equals(before.flags(), evidence.flags()) || evidence.isReplica()) {
      return "The source's settings have changed";
    }

    return evidence
        .counters()
        .ranSince(before.counters(), UNREPORTED)
        .map(command -> "The source has run " + command)
        .orElse(null);
  }

  private void parse(List<? extends Reply> message, ChangeBatch batch) {
    ByteString channel = RedisReplies.bytes(message.get(message.size() - 2));
    ByteString text = RedisReplies.bytes(message.getLast());
    Matcher start = CHANNEL.matcher(channel.toStringUtf8());
    if (!start.lookingAt()) {
      return;
    }
    boolean isByKey = start.group(1).equals("space");
    ByteString key = isByKey ? channel.substring(start.end()) : text;
    String event = (isByKey ? text : channel.substring(start.end())).toStringUtf8();
    int database = Integer.parseInt(start.group(2));
    boolean isExpiry =
        event.endsWith("expired") || (event.equals("del") && key.equals(expiringHash));
    expiringHash = isExpiry && !event.equals("expired") ? key : null;
    if (!hasHeardOfWrites && !isExpiry && !event.matches("evicted|keymiss")) {
      hasHeardOfWrites = true;
    }
    if (scope.has(database, key) && !event.equals("keymiss")) {
      batch.add(new DatabaseKey(database, key), isExpiry, KEEPS_ENTRIES.matcher(event).matches());
    }
  }

  @Override
  public void close() {
    if (subscription != null) {
      subscription.close();
    }
  }
}
